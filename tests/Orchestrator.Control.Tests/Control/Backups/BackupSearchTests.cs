using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class BackupSearchTests : IDisposable
{
    private readonly SavedPair _pair = new SavedPair();
    private readonly List<string> _warnings = [];

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task A_backup_brings_those_of_its_moment()
    {
        await _pair.SaveAsync(1);
        _pair.Plant(2);

        Assert.Equal(PairOf(1), await FindAsync(_pair.NameOf("data", 1)));
    }

    [Fact]
    public async Task A_pair_that_a_lost_server_has_left_incomplete_is_skipped()
    {
        await _pair.SaveAsync(1);
        await _pair.StoreAsync(2);
        File.Delete(_pair.Place.PathOf(_pair.NameOf("log", 2)));

        Assert.Equal(PairOf(1), await FindAsync());
        Assert.Contains($"it lacks {_pair.NameOf("log", 2)}", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("log")]
    public async Task A_missing_piece_of_the_last_good_backup_is_named(string volume)
    {
        _pair.Plant(1);
        await _pair.SaveAsync(2);
        File.Delete(_pair.Place.PathOf(_pair.NameOf(volume, 2)));

        Assert.Contains(_pair.NameOf(volume, 2), await RefusalAsync());
    }

    [Fact]
    public async Task A_wrong_password_names_the_backup()
    {
        await _pair.SaveAsync(1);
        _pair.Data.Secrets = new BackupSecrets("another horse", "", "").Seal(_pair.Key, "data");

        Assert.Matches($"^{_pair.NameOf("data", 1)}: .*password", await RefusalAsync());
    }

    [Fact]
    public async Task The_newer_backup_of_a_restored_cluster_is_taken_only_by_its_name()
    {
        await _pair.SaveAsync(1);
        _pair.Cluster.RestoreId = "trial678";
        await _pair.StoreAsync(2);
        var foreign = PairOf(2);
        _pair.Cluster.RestoreId = "";

        Assert.Equal(PairOf(1), await FindAsync());
        Assert.Contains("another cluster has made it", Assert.Single(_warnings));
        Assert.Equal(foreign, await FindAsync(foreign[0]));
    }

    [Fact]
    public async Task A_restored_cluster_takes_only_what_its_ancestor_has_saved_before_the_restore()
    {
        await _pair.SaveAsync(1);
        File.Copy(_pair.Place.PathOf(_pair.NameOf("data", 1)), _pair.Place.PathOf(_pair.NameOf("data", 3)));
        _pair.Data.Record.Done = null;
        var expected = PairOf(1);
        var untilMs = SavedPair.Day(2).ToUnixTimeMilliseconds();
        _pair.Cluster.Ancestors.Add(new Ancestor { Id = _pair.Cluster.Id, UntilMs = untilMs });
        _pair.Cluster.RestoreId = "restored";

        Assert.Equal(expected, await FindAsync());
        Assert.Contains("another cluster has made it", Assert.Single(_warnings));
    }

    private string[] PairOf(int day) => [_pair.NameOf("data", day), _pair.NameOf("log", day)];

    private async Task<string[]> FindAsync(string wanted = "")
    {
        using var search = _pair.Search();
        var parts = await search.FindTogetherAsync(_pair.Data, wanted, ServerGroup.Deadline);
        _warnings.AddRange(search.Warnings);
        return [.. parts.Select(part => part.Name)];
    }

    private async Task<string> RefusalAsync() =>
        (await Assert.ThrowsAsync<RpcException>(() => FindAsync())).Status.Detail;
}

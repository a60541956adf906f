using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Control.S3;
using Orchestrator.Model;
using Orchestrator.Tests.Control.S3;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class BackupScheduleTests : IDisposable
{
    private static readonly BackupNames s_cluster = BackupNames.OfCluster;

    private const string Password = "correct horse";

    private readonly DirectoryInfo _place = Directory.CreateTempSubdirectory("orc-place-");

    public void Dispose() => _place.Delete(recursive: true);

    [Fact]
    public async Task Backups_in_a_directory_are_made_at_once_pruned_and_restored()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        var id = group.Servers[0].Store.State.Cluster!.Id;
        foreach (var old in Enumerable.Range(0, 4).Select(i => s_cluster.Of(id, DateTimeOffset.UnixEpoch.AddDays(i))))
            await File.WriteAllTextAsync(Path.Combine(_place.FullName, old), "old", ServerGroup.Deadline);
        var unfinished = Path.Combine(_place.FullName, s_cluster.Of(id, DateTimeOffset.UnixEpoch) + ".part");
        await File.WriteAllTextAsync(unfinished, "half", ServerGroup.Deadline);
        File.SetLastWriteTimeUtc(unfinished, DateTime.UnixEpoch);

        var record = await api.ScheduleBackupsAsync(Request(_place.FullName), cancellationToken: ServerGroup.Deadline);

        Assert.Equal("", record.Done.Error);
        Assert.Equal(2, _place.GetFiles().Count(f => f.Name != ".orchestrator-backups"));
        Assert.Contains(_place.GetFiles(), f => f.Name == record.Done.Name && f.Length == record.Done.Bytes);
        Assert.Contains("is on the same disk as the data of server", Assert.Single(record.Warnings));
        record.Warnings.Clear();
        Assert.Equal(record, await api.ScheduleBackupsAsync(new(), cancellationToken: ServerGroup.Deadline));
        await RestoreAsync(group, new RestoreOptions(_place.FullName, Password));
        record = await api.ScheduleBackupsAsync(new() { Off = true }, cancellationToken: ServerGroup.Deadline);
        Assert.Null(record.Plan);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_schedule_saves_everything_unless_it_asks_for_the_state_only(bool stateOnly)
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        var request = new ScheduleBackupsRequest(Request(_place.FullName)) { StateOnly = stateOnly };

        var record = await api.ScheduleBackupsAsync(request, cancellationToken: ServerGroup.Deadline);

        Assert.Equal(!stateOnly, record.Plan.Everything);
    }

    [Theory, InlineData("/dev/shm"), InlineData("s3://backups/prod")]
    public void Another_disk_or_a_bucket_gets_no_warning(string place) =>
        Assert.Empty(PlaceCheck.FindSharedFate(place, _place.FullName));

    [Fact]
    public async Task A_wrong_place_or_password_is_refused_and_changes_nothing()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        var missing = await RefusalOfAsync(api, Request(_place.FullName + "/missing"));
        Assert.Contains("no such directory", missing.Status.Detail, StringComparison.Ordinal);
        var request = Request(_place.FullName);
        request.Password = "short";
        await RefusalOfAsync(api, request);
        Assert.Null(group.Servers[0].Store.State.Cluster!.Backups);
        Assert.Empty(group.Servers[0].Store.State.Secrets);
    }

    [Fact, Slow(Part.Peers)]
    public async Task Backups_on_an_S3_server_are_made_pruned_and_restored()
    {
        await using var s3 = await S3TestServer.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        var request = Request("s3://backups/prod/orc");
        (request.Plan.Endpoint, request.AccessKey, request.SecretKey) = (s3.Url, S3TestServer.AccessKey, "wrong");
        var refusal = await RefusalOfAsync(api, request);
        Assert.Contains("s3://backups/prod/orc", refusal.Status.Detail, StringComparison.Ordinal);

        request.SecretKey = S3TestServer.SecretKey;
        var server = new S3Server(s3.Url, "", S3TestServer.AccessKey, S3TestServer.SecretKey);
        using var place = new S3Place(request.Plan.Place, server);
        var old = s_cluster.Of(group.Servers[0].Store.State.Cluster!.Id, DateTimeOffset.UnixEpoch);
        ReadOnlyMemory<byte>[] content = [new byte[20 << 20]];
        await place.PutAsync(old, content.ToAsyncEnumerable(), () => 0, ServerGroup.Deadline);
        request.Plan.Keep = 1;
        var record = await api.ScheduleBackupsAsync(request, cancellationToken: ServerGroup.Deadline);
        Assert.Equal([record.Done.Name], await place.ListAsync("", ServerGroup.Deadline));
        Assert.DoesNotContain(S3TestServer.SecretKey, record.ToString(), StringComparison.Ordinal);
        await RestoreAsync(group, new RestoreOptions(request.Plan.Place, Password) { Server = server });
    }

    [Fact]
    public void A_key_in_the_URL_of_the_server_is_refused_and_not_shown()
    {
        var server = new S3Server("https://key:very-secret@s3.example.com", "", "key", "very-secret");
        var refusal = Assert.Throws<InvalidDataException>(() => new S3Place("s3://backups", server));
        Assert.DoesNotContain("very-secret", refusal.Message, StringComparison.Ordinal);
    }

    private static Task<RpcException> RefusalOfAsync(
        Orchestrator.Model.Api.ApiClient api, ScheduleBackupsRequest request) =>
        Assert.ThrowsAsync<RpcException>(
            async () => await api.ScheduleBackupsAsync(request, cancellationToken: ServerGroup.Deadline));

    private static ScheduleBackupsRequest Request(string place) =>
        new() { Password = Password, Plan = new() { Place = place, Schedule = "@daily", Keep = 2 } };

    private static async Task RestoreAsync(ServerGroup lost, RestoreOptions options)
    {
        await using var group = new ServerGroup();
        var restored = await group.AddAsync(group.Options() with { Restore = options });
        Assert.Equal(lost.Servers[0].Store.State.Cluster!.Id, restored.Store.State.Cluster!.Id);
    }
}

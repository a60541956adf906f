using Orchestrator.Backups;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Backups;

public sealed class BackupFileTests
{
    private const string Password = "correct horse";

    private static readonly byte[] s_key = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];

    private readonly ClusterState _state;
    private readonly byte[] _backup;

    public BackupFileTests()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("n1");
        for (var i = 0; i < 400; i++)
            cluster.Do(Specs.Put(Specs.Stack($"stack{i}", Specs.Service("web", 1))));
        _state = cluster.State;
        using var file = new MemoryStream();
        BackupFile.Write(file, _state, s_key, Password, DateTimeOffset.UnixEpoch);
        _backup = file.ToArray();
    }

    [Fact]
    public void A_backup_has_the_whole_state_and_the_key()
    {
        var backup = BackupFile.Read(new MemoryStream(_backup), Password);
        Assert.Equal(_state.ToBytes(), backup.State.ToBytes());
        Assert.Equal(s_key, backup.Head.DataKey.ToByteArray());
    }

    [Fact]
    public void A_wrong_password_is_refused() => Assert.Contains(
        "password",
        Assert.Throws<InvalidDataException>(() => BackupFile.Read(new MemoryStream(_backup), "wrong horse")).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_cut_backup_is_refused() =>
        Assert.Throws<InvalidDataException>(() => BackupFile.Read(new MemoryStream(_backup[..^1]), Password));
}

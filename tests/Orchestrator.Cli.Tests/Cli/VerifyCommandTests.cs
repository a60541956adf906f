using Orchestrator.Backups;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

[AfterGate]
public sealed class VerifyCommandTests : IAsyncLifetime
{
    private const string Password = "correct horse";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-verify-");
    private readonly DataKey _key = DataKey.Create();
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_good_backup_is_described_without_a_cluster()
    {
        var (exitCode, output, error) = await VerifyAsync(State(), Password);
        Assert.Equal((0, ""), (exitCode, error));
        Assert.Matches("stacks +1\n", output);
        Assert.Matches("secrets +1\n", output);
        Assert.Matches("restorable +yes\n", output);
        Assert.Empty(_cluster.Requests);
    }

    [Fact]
    public async Task A_wrong_password_fails_and_is_not_shown()
    {
        var (exitCode, _, error) = await VerifyAsync(State(), "wrong horse");
        Assert.Equal(1, exitCode);
        Assert.Contains("the password is wrong", error, StringComparison.Ordinal);
        Assert.DoesNotContain("wrong horse", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Content_that_a_restored_cluster_could_not_use_is_named()
    {
        var state = State();
        state.Nodes.Add(new Node { Id = "copy", Number = state.Nodes[0].Number, Description = new() });
        state.Secrets[0].Sealed = Google.Protobuf.ByteString.CopyFromUtf8("damaged");
        var (exitCode, _, error) = await VerifyAsync(state, Password);
        Assert.Equal(1, exitCode);
        Assert.Contains("can be restored, but it is damaged", error, StringComparison.Ordinal);
        Assert.Contains("secret pw cannot be decrypted", error, StringComparison.Ordinal);
        Assert.Contains("a node number has one node", error, StringComparison.Ordinal);

        state.Cluster.CaKeyPem = CertificateAuthority.Create("other").KeyPem;
        (exitCode, _, error) = await VerifyAsync(state, Password);
        Assert.Equal(1, exitCode);
        Assert.Contains("cannot be restored: the certificate of the cluster's CA", error, StringComparison.Ordinal);
    }

    private StateSnapshot State()
    {
        var cluster = new Orchestrator.Tests.Model.FakeCluster();
        var authority = CertificateAuthority.Create("c1");
        cluster.Do(new Operation
        {
            PutCluster = new()
            {
                Id = "c1", CaCertificatePem = authority.CertificatePem, CaKeyPem = authority.KeyPem,
                DataKeyId = _key.Id, FormatLevel = FormatLevel.Newest,
            },
        });
        cluster.AddNode("n1");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        var secret = _key.Seal(SecretKind.Secret, "", "pw", "1234"u8, false);
        cluster.Do(new Operation { PutSecret = new() { Secret = secret } });
        cluster.Settle();
        return cluster.State.ToSnapshot().Clone();
    }

    private async Task<(int ExitCode, string Output, string Error)> VerifyAsync(StateSnapshot state, string password)
    {
        var (path, passwordFile) = (Path.Combine(_directory.FullName, "b"), Path.Combine(_directory.FullName, "p"));
        await File.WriteAllTextAsync(passwordFile, password + "\n", TestContext.Current.CancellationToken);
        await using (var file = File.Create(path))
            BackupFile.Write(file, ClusterState.FromSnapshot(state), _key.ToBytes(), Password, DateTimeOffset.UtcNow);
        return await _cluster.OrcAsync(["cluster", "backup", "verify", path, "--password-file", passwordFile]);
    }
}

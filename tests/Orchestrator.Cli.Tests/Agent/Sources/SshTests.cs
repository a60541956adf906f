using System.Diagnostics;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

[Slow(Part.Peers)]
public sealed class SshTests : SourceTest
{
    private Process? _server;

    public override async ValueTask DisposeAsync()
    {
        _server?.Kill(entireProcessTree: true);
        _server?.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task The_deploy_key_reads_from_the_pinned_host()
    {
        var commit = await CommitAsync("put file text");
        await StartAsync();

        Assert.Equal(commit, (await ListAsync()).Refs[Main]);
        await CommitAsync();
        Assert.Null((await ReadAsync(commit)).Problem);

        Assert.Equal(1, (await TestCommands.RunAsync("grep", ["-r", "PRIVATE", Options.DataDirectory])).ExitCode);
        Remote.Secrets.DeployKeyPem = SshKeys.Create("other").Pem;
        Has((await ListAsync()).Problem, GitProblemKind.Denied, "refuses the deploy key");
    }

    [Theory]
    [InlineData("ed25519")]
    [InlineData("ecdsa")]
    public async Task Another_host_key_is_refused_with_its_fingerprint(string pinnedType)
    {
        var commit = await CommitAsync();
        await StartAsync();
        Remote.HostKeys[0] = await RunAsync(
            $"ssh-keygen -qt {pinnedType} -N '' -f old; cut -d' ' -f1,2 old.pub", "ssh");
        var shown = await RunAsync("ssh-keygen -lf host.pub | cut -d' ' -f2", "ssh");

        foreach (var problem in new[] { (await ListAsync()).Problem, (await ReadAsync(commit)).Problem })
        {
            Has(problem, GitProblemKind.HostKey, shown);
            Assert.Equal(shown, problem.Detail);
        }
    }

    [Fact]
    public async Task A_host_without_a_server_is_unreachable()
    {
        Remote.Settings.Url = $"ssh://git@127.0.0.1:{TestPorts.Next()}/shop.git";

        Has((await Node.ScanHostAsync(Remote, Stop)).Problem, GitProblemKind.Unreachable, "finds no SSH server");
        Has((await ListAsync()).Problem, GitProblemKind.Unreachable, "Connection refused");
    }

    private async Task StartAsync()
    {
        Assert.SkipUnless(File.Exists("/usr/sbin/sshd"), "needs sshd");
        var (port, key) = (TestPorts.Next(), SshKeys.Create("test"));
        await RunAsync("ssh-keygen -qt ed25519 -N '' -f host; mkdir -p /run/sshd", "ssh");
        await File.WriteAllTextAsync($"{Top}/ssh/keys", $"restrict {key.PublicLine}\n", Stop);
        await File.WriteAllTextAsync($"{Top}/ssh/config", $"""
            ListenAddress 127.0.0.1:{port}
            HostKey {Top}/ssh/host
            AuthorizedKeysFile {Top}/ssh/keys
            AuthenticationMethods publickey
            ForceCommand git-upload-pack {Top}/shop.git
            StrictModes no
            PidFile none
            """, Stop);
        _server = TestCommands.Start("/usr/sbin/sshd", ["-D", "-E", $"{Top}/ssh/log", "-f", $"{Top}/ssh/config"]);
        await Wait.UntilAsync(() => TestPorts.IsListening(port));
        (Remote.Settings.Url, Remote.Secrets.DeployKeyPem) = ($"ssh://root@127.0.0.1:{port}/shop.git", key.Pem);
        var scanned = await Node.ScanHostAsync(Remote, Stop);
        Assert.Null(scanned.Problem);
        Remote.HostKeys.Add(Assert.Single(scanned.HostKeys));
    }
}

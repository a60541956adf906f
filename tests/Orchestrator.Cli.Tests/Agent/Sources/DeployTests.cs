using System.Text;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Orchestrator.Tests.Control;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

/// <summary>Runs the real orc in its sandbox, against a real server.</summary>
public sealed class DeployTests : SourceTest
{
    private const string Marker = "m4rk3r";

    private readonly (string Identity, string Recipient) _key = AgeKeys.Create();
    private readonly StringBuilder _log = new StringBuilder();
    private ServerGroup? _servers;
    private string _token = "", _image = "app";

    public override async ValueTask DisposeAsync()
    {
        if (_servers is not null)
            await _servers.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task An_apply_gets_the_decrypted_files_and_nothing_of_the_node()
    {
        Environment.SetEnvironmentVariable("NODE_MARKER", Marker);
        await using var registry = await FakeRegistry.StartAsync();
        _image = registry.Image;
        await StartAsync();
        var commit = await CommitAsync(Encrypted("PASSWORD=hunter") + Compose(
            "shop", "environment: [NODE_MARKER, HOME, DOTNET_ROOT, PASSWORD, PWD, 'A=${NODE_MARKER:-none}']"));

        Assert.Equal(new DeployResult(), await DeployAsync(commit));

        var spec = $"{_servers!.Servers[0].Store.State.Services.Values.Single().Spec}";
        Assert.Contains("hunter", spec);
        Assert.Contains("/srv/orc-git/shop/shop", spec);
        Assert.DoesNotMatch($"{Marker}|nonexistent|/run/orc", spec);
        Assert.Contains("+ create service web", $"{_log}");
    }

    [Fact]
    public async Task Each_file_that_cannot_be_used_gives_its_reason()
    {
        await StartAsync();
        await File.WriteAllTextAsync($"{Top}/marker", $"A={Marker}", Stop);
        var commit = await CommitAsync(
            Encrypted("SIZE=hunter") + SopsTests.Encrypt("shop/foreign", "A=1", "dotenv", AgeKeys.Create().Recipient)
            + $"cp shop/.env shop/edited; echo B=2 >>shop/edited; ln -s {Top}/marker shop/link\n"
            + "put shop/large 'version https://git-lfs.github.com/spec/v1'\n"
            + ReadTests.Submodule("far", "http://other.test/lib.git", new string('1', 40))
            + Compose("shop", "mem_limit: $SIZE\n    env_file: [foreign, edited, link, large, ../far/a, "
                + $"{Top}/marker, /proc/self/environ, /proc/self/fd/0]"));

        var result = await DeployAsync(commit, onlyPlans: true);

        Assert.Equal((null, 2), (result.Problem, result.ExitCode));
        Assert.Contains($"orc: {result.Error}\n", $"{_log}");
        Assert.DoesNotMatch($"{Marker}|hunter|{_token}", $"{_log}");
        string[] reasons =
        [
            "got \"***\"", "for no key of this source", "cannot be decrypted", "the link shop/link leaves", "Git LFS",
            "no other host", "marker is outside", "environ is outside", "fd/0 is outside",
        ];
        Assert.All(reasons, reason => Assert.Contains(reason, $"{_log}"));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_commit_changes_only_the_digests_of_its_stacks_on_each_node()
    {
        UseKey();
        var first = await ReadAsync(await CommitAsync(
            Encrypted("A=hunter") + Compose("shop", "env_file: .env\n    build: .") + Compose("Bank", "init: true")
            + "put shop/Dockerfile 'FROM base'; put docs/README.md text; put broken/compose.yml '['\n"
            + "put named/.env COMPOSE_FILE=../Bank/compose.yaml"));
        Assert.Null(first.Problem);
        await StopNodeAsync();
        Options = Options with { DataDirectory = $"{Top}/other" };

        var second = await ReadAsync(await CommitAsync(Encrypted("A=hunter") + Compose("Bank", "init: false")));

        Assert.Equal(["bank", "broken", "named", "shop"], second.Stacks.Select(stack => stack.Name));
        Assert.Equal(["bank", "named"], second.Stacks.Except(first.Stacks).Select(stack => stack.Name));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_plan_changes_nothing_and_a_cluster_without_servers_is_no_fault_of_the_stack()
    {
        await using var registry = await FakeRegistry.StartAsync();
        _image = registry.Image;
        await StartAsync();
        var commit = await CommitAsync(Compose("shop", "init: true\nname: bank"));

        Assert.Equal(new DeployResult(), await DeployAsync(commit, onlyPlans: true));

        Assert.Contains("calls this stack \"shop\"\nstack shop:\n  + create ", $"{_log}");
        Assert.Empty(_servers!.Servers[0].Store.State.Services);
        await _servers.StopAsync(_servers.Servers[0]);
        Has((await DeployAsync(commit)).Problem, GitProblemKind.Node, "no server could be reached");
    }

    // A service without replicas is up without a worker.
    private string Compose(string directory, string keys) =>
        $"mkdir -p {directory}; cat >{directory}/compose.yaml <<'END'\n"
        + $"services:\n  web:\n    deploy: {{replicas: 0}}\n    image: {_image}\n    {keys}\nEND\n";

    private string Encrypted(string variables) => SopsTests.Encrypt("shop/.env", variables, "dotenv", _key.Recipient);

    private void UseKey()
    {
        Remote.AgeRecipients.Add(_key.Recipient);
        Remote.Secrets.AgeIdentities.Add(_key.Identity);
        Options = Options with { OwnPath = [Path.GetDirectoryName(CondaPrograms.Sops)!] };
    }

    // The first address has no server, so each test also needs the second socket.
    private async Task StartAsync()
    {
        UseKey();
        _servers = await ServerGroup.StartAsync(1);
        var grant = new Grant { Stack = "shop", Role = UserRole.Deployer };
        var issued = await new Accounts.AccountsClient(_servers.Channel(Role.Admin, "admin"))
            .CreateTokenAsync(new CreateTokenRequest { Name = "ci", Grants = { grant } }, cancellationToken: Stop);
        string[] addresses = [$"127.0.0.1:{TestPorts.Next()}", _servers.Servers[0].ApiAddress];
        _token = issued.Token;
        Options = Options with { Servers = () => addresses, Authorities = () => issued.CaCertificatePem };
    }

    private Task<DeployResult> DeployAsync(string commit, bool onlyPlans = false) => Node.DeployAsync(
        new DeployOrder
        {
            Remote = Remote, Ref = Main, Commit = commit, Directory = "shop", Stack = "shop", Token = _token,
            OnlyPlans = onlyPlans,
        },
        lines => Task.FromResult(_log.Append(lines)), Stop);
}

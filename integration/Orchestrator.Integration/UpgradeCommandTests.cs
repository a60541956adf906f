using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs <c>orc upgrade</c> on a cluster with three servers and four agents. Each host has its own
/// programs.</summary>
[Collection(nameof(UpgradeCommandTests))]
[CollectionDefinition(nameof(UpgradeCommandTests), DisableParallelization = true)]
[Slow(Part.Release)]
public sealed class UpgradeCommandTests : IAsyncLifetime
{
    private const int Port = 8141;
    private const string Busybox = $"{Lab.Registry}/busybox:1";

    // An upgrade must keep nodes up although their agents restart, which only the timers that ship can show.
    private readonly Lab _lab = new() { WorkerCount = 4, OwnPrograms = true };

    private static readonly string[] s_hosts = [.. Lab.Servers, .. Lab.Agents, "agent4"];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task An_upgrade_loses_no_request_and_a_broken_release_is_rolled_back()
    {
        Lab.NeedsRoot();
        await _lab.InitializeAsync();
        (await _lab.ApplyAsync(Web)).Succeeded();
        var before = await StartedAsync();
        var requests = await Task.WhenAll(
            RequestLoop.StartAsync(_lab, Lab.Url("agent1", Port)),
                RequestLoop.StartAsync(_lab, Lab.Url("agent4", Port)));

        // Bytes after the end of a program change nothing but its digest.
        var good = await PackAsync("good", program => [.. File.ReadAllBytes(program), .. "new"u8]);
        var upgraded = await UpgradeAsync(good, "2m");
        _lab.Report(upgraded.Output);
        upgraded.Succeeded();
        Assert.All(s_hosts, host => Assert.True(RunsNew(host), $"{host} has its old programs"));

        var broken = await PackAsync("broken", program => Path.GetFileName(program) == "orcd"
            ? "#!/bin/sh\n[ \"$1\" = --version ] && echo 9.9.9\n"u8.ToArray() : File.ReadAllBytes(program));
        var refused = await UpgradeAsync(broken, "5s");
        _lab.Report(refused.Error);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("has its old programs again", refused.Error, StringComparison.Ordinal);
        Assert.All(s_hosts, host => Assert.True(RunsNew(host), $"{host} has other programs than before"));
        await Wait.UntilAsync("all servers to answer", async () =>
            (await UpgradeAsync(good, "2m", "--check")).Output.Split("not needed").Length == s_hosts.Length + 1);

        await Task.WhenAll(requests.Select(r => r.AssertNoneFailedAsync()));
        Assert.Equal(before, await StartedAsync());
    }

    [Fact]
    public async Task The_last_release_is_upgraded_under_requests_and_can_go_back_before_the_last_server()
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(30));
        var released = (await TestCommands.RunAsync(Lab.Tool("tools/release.sh"), ["last", "--single-files"]))
            .Succeeded().Trim();
        _lab.Programs = released;
        await _lab.InitializeAsync();
        await using var git = await GiteaRepository.StartAsync(_lab, "site");
        var shop = new UpgradedShop(_lab, git);
        await shop.OpenAsync();
        (await _lab.ApplyAsync(Web)).Succeeded();
        (await _lab.OrcOnAsync("agent1", "run", "-d", "--name", "own", Busybox, "sleep", "9999")).Succeeded();
        var before = await AllStartedAsync();
        var requests = await Task.WhenAll(
            Lab.Agents.Select(agent => RequestLoop.StartAsync(_lab, Lab.Url(agent, UpgradedShop.Port)))
                .Append(RequestLoop.StartAsync(_lab, Lab.Url("agent4", Port))));
        // The manual tells users to install the new orc first.
        _lab.Programs = null;
        var last = await PackAsync("last", path => File.ReadAllBytes(Path.Combine(released, Path.GetFileName(path))));
        var next = await PackAsync("next", File.ReadAllBytes);
        var (oldLevel, oldVersions) = (Lab.Text(await AwaitEqualServersAsync(), "formatLevel"), await VersionsAsync());

        await UpgradeAllServersButOneAsync(next);
        await shop.RepeatUnchangedAsync();
        Assert.Equal(oldLevel, Lab.Text(await AwaitEqualServersAsync(), "formatLevel"));
        (await UpgradeAsync(last, "3m")).Succeeded();
        await AwaitEqualServersAsync();
        Assert.Equal(oldVersions, await VersionsAsync());
        _lab.Report("all machines are back at the last release");

        (await UpgradeAsync(next, "3m")).Succeeded();
        Assert.Empty((await VersionsAsync()).Intersect(oldVersions));
        await Wait.UntilAsync("the next format level", async () =>
            Lab.Text(await AwaitEqualServersAsync(), "formatLevel") != oldLevel);
        await shop.RepeatUnchangedAsync();
        await AssertNextApplyBringsDefaultsAsync();

        await Task.WhenAll(requests.Select(loop => loop.AssertNoneFailedAsync()));
        Assert.Equal(before, await AllStartedAsync());
        await shop.AssertCommitsArriveAsync();
        await shop.AssertDataIsWholeAsync();
        await AssertNoServerHasDivergedAsync();
    }

    private static string Web => $$"""
        name: upgraded
        services:
          web:
            image: {{Busybox}}
            command: ["sh", "-c", "mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            init: true
            ports: ["{{Port}}:8000"]
            deploy: { replicas: 8 }
        """;

    /// <summary>Lets the upgrade fail at the leader, which is the last server. That server then hands over to an
    /// upgraded one, so that each release applies entries of the other.</summary>
    private async Task UpgradeAllServersButOneAsync(string archive)
    {
        var leader = await _lab.LeaderAsync();
        var restart = Path.Combine(_lab.Directory, leader, "restart");
        var script = await File.ReadAllTextAsync(restart);
        await File.WriteAllTextAsync(restart, "#!/bin/sh\nexit 1\n");
        var stopped = await UpgradeAsync(archive, "3m");
        await File.WriteAllTextAsync(restart, script);
        _lab.Report(stopped.Output + stopped.Error);
        Assert.Equal(1, stopped.ExitCode);
        Assert.Contains($"{leader} has its old programs again", stopped.Error, StringComparison.Ordinal);
        Assert.Contains("3 of 7 machines were upgraded", stopped.Error, StringComparison.Ordinal);

        (await _lab.ScriptAsync("stop", leader)).Succeeded();
        await Wait.UntilAsync("another leader", async () => (await _lab.OrcAsync("node", "ls")).ExitCode == 0);
        (await _lab.ScriptAsync("start", leader)).Succeeded();
        await AwaitEqualServersAsync();
        Assert.NotEqual(leader, await _lab.LeaderAsync());
        (await _lab.OrcAsync("network", "create", "between")).Succeeded();
    }

    // A cluster that a script made with release 0.7.0 has the classic defaults.
    private async Task AssertNextApplyBringsDefaultsAsync()
    {
        async Task<string?> OrderAsync() => (await _lab.OrcListAsync("service", "ls"))
            .Single(service => Lab.Text(service!, "id") == "upgraded/web")!["spec"]!["update"]?["order"]?.ToString();

        Assert.Null(await OrderAsync());
        (await _lab.ApplyAsync(Web)).Succeeded();
        Assert.Equal("START_FIRST", await OrderAsync());
        (await _lab.ApplyAsync((await _lab.OrcAsync("stack", "export", "upgraded")).Succeeded())).Succeeded();
        Assert.Equal("START_FIRST", await OrderAsync());
    }

    // A server whose state differs joins again, and then looks like the others.
    private async Task AssertNoServerHasDivergedAsync()
    {
        await AwaitEqualServersAsync();
        Assert.All(Lab.Servers, server => Assert.DoesNotContain(
            "differs from the leader", File.ReadAllText(Path.Combine(_lab.Directory, server, "log")),
            StringComparison.Ordinal));
    }

    /// <summary>Waits until all servers have one state and know a leader, and returns the answer of one.</summary>
    private async Task<JsonNode> AwaitEqualServersAsync()
    {
        JsonNode?[] answers = [];
        await Wait.UntilAsync("all servers to have the same state", async () =>
        {
            answers = await Task.WhenAll(Lab.Servers.Select(AskAsync));
            return answers.All(answer => answer is not null && Lab.Text(answer, "leaderId").Length > 0)
                && answers.DistinctBy(answer => $"{answer!["revision"]} {answer["digest"]}").Count() == 1;
        });
        return answers[0]!;
    }

    /// <summary>Returns what a single server says about the cluster, or null if it does not answer.</summary>
    private async Task<JsonNode?> AskAsync(string server)
    {
        var context = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(_lab.Directory, "admin.json")))!;
        context["servers"] = new JsonArray($"{Lab.Address(server)}:4600");
        var file = Path.Combine(_lab.Laptop, $"only-{server}.json");
        await File.WriteAllTextAsync(file, context.ToJsonString());
        var info = await _lab.OrcAsync("--context", file, "cluster", "info", "-o", "json");
        return info.ExitCode == 0 ? JsonNode.Parse(info.Output) : null;
    }

    /// <summary>Returns the versions that the running servers and agents report.</summary>
    private async Task<HashSet<string>> VersionsAsync() =>
    [
        .. (await Task.WhenAll(Lab.Servers.Select(AskAsync))).Select(answer => Lab.Text(answer!, "version")),
        .. (await _lab.OrcListAsync("node", "ls")).Select(node => Lab.Text(node!["description"]!, "version")),
    ];

    private async Task<CommandResult> UpgradeAsync(string archive, string timeout, params string[] more)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(archive)));
        return await _lab.OrcAsync(["upgrade", archive, "--sha256", digest, "--timeout", timeout, .. more]);
    }

    /// <summary>Packs the programs of the lab after a change, as <c>make package</c> does.</summary>
    private async Task<string> PackAsync(string name, Func<string, byte[]> change)
    {
        var archive = Path.Combine(_lab.Laptop, $"{name}.tar.gz");
        await using var file = File.Create(archive);
        await using var zipped = new GZipStream(file, CompressionLevel.Fastest);
        await using var tar = new TarWriter(zipped, TarEntryFormat.Gnu);
        foreach (var program in new[] { "orc", "orcd", "orc-runtime" })
            await tar.WriteEntryAsync(new GnuTarEntry(TarEntryType.RegularFile, $"orchestrator-{name}/bin/{program}")
            {
                Mode = (UnixFileMode)0b111_101_101,
                DataStream = new MemoryStream(change(Lab.Program(program))),
            });
        return archive;
    }

    private bool RunsNew(string host) =>
        new FileInfo(Path.Combine(_lab.Directory, host, "bin/orcd")).Length
        == new FileInfo(Lab.Program("orcd")).Length + "new"u8.Length;

    private async Task<HashSet<string>> AllStartedAsync()
    {
        var stacks = await Task.WhenAll(UpgradedShop.Stacks.Append("upgraded").Select(StartedAsync));
        Assert.All(stacks, Assert.NotEmpty);
        var own = await _lab.OrcOnAsync("agent1", "inspect", "-f", "{{.State.Pid}} {{.State.StartedAt}}", "own");
        return [.. stacks.SelectMany(started => started), own.Succeeded()];
    }

    // The start time shows that a container was not restarted.
    private async Task<HashSet<string>> StartedAsync(string stack = "upgraded") =>
    [
        .. from replica in await _lab.RunningAsync(stack)
        select $"{Lab.Text(replica, "id")} {Lab.Text(replica["observed"]!, "startedMs")}",
    ];
}

using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// A cluster that an earlier release created, with everything that this release had: stacks, jobs, secrets, volumes,
/// networks with IPv6, and containers of single machines.
/// </summary>
/// <param name="lab">The hosts of the cluster.</param>
/// <param name="present">The directory of the programs of this release.</param>
internal sealed class ReleasedCluster(Lab lab, string present)
{
    private const int Networks = 2;
    private const string FirstVersion = "0.1.0";

    private static readonly string[][] s_lists =
    [
        ["stack", "ls"], ["service", "ls"], ["ps"], ["node", "ls"], ["volume", "ls"], ["secret", "ls"],
        ["config", "ls"],
        ["network", "ls"], ["endpoint", "ls"], ["service", "inspect", "shop/web"], ["rollout", "history", "shop/web"],
    ];

    /// <summary>The first release refuses the name of this service.</summary>
    public const string NewFeature = $$"""
        name: dotted
        services:
          web.first: {image: "{{Lab.Registry}}/busybox:1", command: [sleep, "1000"], stop_grace_period: 100ms}
        """;

    private const string Shop = $$"""
        name: shop
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "mkdir /w; hostname >/w/index.html; exec httpd -f -p '[::]:8000' -h /w"]
            environment: {VERSION: "1"}
            ports: ["8171:8000"]
            networks: [default, shared]
            secrets: [key, password]
            configs: [motd]
            healthcheck: {test: [CMD, wget, -qO-, "http://[::1]:8000/"], interval: 1s}
            deploy: {replicas: 3, labels: {team: shop} }
          db:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "date >>/data/started; exec sleep 100000"]
            volumes: ["data:/data"]
            x-orc-identity: stable
            x-orc-fence-after: 1m
            deploy: {replicas: 2}
          files:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "date >>/data/started; exec sleep 100000"]
            volumes: ["files:/data"]
          migrate:
            image: {{Lab.Registry}}/busybox:1
            command: [echo, migrated]
            deploy: {mode: replicated-job, restart_policy: {condition: none} }
          yearly:
            image: {{Lab.Registry}}/busybox:1
            command: [date]
            x-orc-cron: {schedule: "0 0 1 1 *"}
        networks:
          default: {enable_ipv6: true}
          shared: {external: true}
        volumes: {data: {}, files: {} }
        secrets:
          key: {external: true}
          password: {file: ./password}
        configs: {motd: {content: hello} }
        """;

    /// <summary>Creates the objects, with an earlier version of a service in its history.</summary>
    public async Task FillAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "password"), "correct horse");
        (await lab.OrcAsync("network", "create", "shared", "--ipv6")).Succeeded();
        (await lab.OrcAsync("secret", "create", "key", Path.Combine(lab.Laptop, "password"))).Succeeded();
        (await lab.ApplyAsync(Shop)).Succeeded();
        (await lab.ApplyAsync(Shop.Replace("\"1\"}", "\"2\"}", StringComparison.Ordinal))).Succeeded();
        const string serve = "date >>/data/started; exec httpd -f -h /data";
        (await lab.OrcOnAsync(
            "agent1", "run", "-d", "--name", "by-hand", "--restart", "unless-stopped", "-v", "mine:/data",
            "-p", "8172:80", $"{Lab.Registry}/busybox:1", "sh", "-c", serve)).Succeeded();
    }

    /// <summary>Returns what the lists of orc show.</summary>
    public async Task<IReadOnlyDictionary<string, JsonNode>> ListAsync()
    {
        await Wait.UntilAsync("the networks of removed stacks to be gone", async () =>
            (await lab.OrcListAsync("network", "ls")).Count == Networks);
        var lists = new Dictionary<string, JsonNode>();
        foreach (var command in s_lists)
            lists[string.Join(' ', command)] =
                JsonNode.Parse((await lab.OrcAsync([.. command, "-o", "json"])).Succeeded())!;
        return lists;
    }

    /// <summary>Returns what the containers know of themselves, and when each has started.</summary>
    public async Task<string> LookInsideAsync()
    {
        const string script = "hostname; env | sort; cat /run/secrets/*; cat /motd; ip addr | grep inet";
        return string.Join("\n", [
            .. await Task.WhenAll(from slot in Enumerable.Range(1, 3) select ExecAsync($"shop/web.{slot}", script)),
            await ExecAsync("shop/db.1", "cat /data/started"), await ExecAsync("shop/db.2", "cat /data/started"),
            await ExecAsync("shop/files.1", "cat /data/started"),
            (await lab.OrcOnAsync("agent1", "exec", "by-hand", "cat", "/data/started")).Succeeded(),
            (await lab.ScriptAsync("run", "client", "curl", "-sS", $"http://{Lab.Address("agent1")}:8172/started"))
                .Succeeded(),
            (await lab.OrcAsync("logs", "shop/migrate")).Succeeded(),
        ]);
    }

    /// <summary>Restarts these hosts one after the other with the programs of a release. Later commands use those of
    /// this release.</summary>
    public async Task StartWithAsync(string programs, params string[] hosts)
    {
        foreach (var host in hosts)
        {
            (await lab.ScriptAsync("stop", host)).Succeeded();
            lab.Programs = programs;
            (await lab.ScriptAsync("start", host)).Succeeded();
            lab.Programs = present;
            var isUpgraded = programs == present;
            await Wait.UntilAsync($"{host} to be back", () => IsBackAsync(host, isUpgraded));
            lab.Report($"{host} is back");
        }
    }

    public async Task<bool> IsSameEverywhereAsync()
    {
        var states = await Task.WhenAll(Lab.Servers.Select(StateOfAsync));
        return states[0] is not null && states.Distinct().Count() == 1;
    }

    /// <summary>Starts a server with the programs in use, and returns its log when it has ended.</summary>
    public async Task<string> StartOldServerAsync(string host)
    {
        var log = Path.Combine(lab.Directory, host, "log");
        (await lab.ScriptAsync("stop", host)).Succeeded();
        var earlier = (await File.ReadAllTextAsync(log)).Length;
        (await lab.ScriptAsync("start", host)).Succeeded();
        var process = (await lab.ScriptAsync("pid", host)).Succeeded().Trim();
        await Wait.UntilAsync(
            $"{host} to end", async () => (await TestCommands.RunAsync("kill", ["-0", process])).ExitCode != 0);
        return (await File.ReadAllTextAsync(log))[earlier..];
    }

    private async Task<string> ExecAsync(string replica, string script) =>
        (await lab.OrcAsync("exec", replica, "sh", "-c", script)).Succeeded();

    private async Task<bool> IsBackAsync(string host, bool isUpgraded)
    {
        if (host.StartsWith("server", StringComparison.Ordinal))
            return await IsSameEverywhereAsync() && await IsLedEverywhereAsync();
        // A node stays ready during a short restart. So only its version shows that the new agent has connected.
        var node = (await lab.OrcListAsync("node", "ls")).Single(n => Lab.Text(n!, "hostname") == host)!;
        var hasFirstVersion = Lab.Text(node["description"]!, "version") == FirstVersion;
        return Lab.Text(node, "status") == "NODE_READY" && hasFirstVersion != isUpgraded;
    }

    // A server tells its state also during an election, but only the leader lists the nodes.
    private async Task<bool> IsLedEverywhereAsync() =>
        (await Task.WhenAll(Lab.Servers.Select(server => AskAsync(server, "node", "ls")))).All(r => r.ExitCode == 0);

    /// <summary>Returns the revision and the digest of a single server's state, or null if it does not
    /// answer.</summary>
    private async Task<string?> StateOfAsync(string server)
    {
        var info = await AskAsync(server, "cluster", "info", "-o", "json");
        return info.ExitCode == 0 && JsonNode.Parse(info.Output) is { } told
            ? $"{told["revision"]} {told["digest"]}" : null;
    }

    private async Task<CommandResult> AskAsync(string server, params string[] command)
    {
        var context = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(lab.Directory, "admin.json")))!;
        context["servers"] = new JsonArray($"{Lab.Address(server)}:4600");
        var file = Path.Combine(lab.Laptop, $"only-{server}.json");
        await File.WriteAllTextAsync(file, context.ToJsonString());
        return await lab.OrcAsync(["--context", file, .. command]);
    }
}

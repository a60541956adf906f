using System.Globalization;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// Kills servers, agents and containers and cuts networks while stacks are applied. No acknowledged change may be lost,
/// and in the end the cluster must match the specs. ORC_CHAOS_SECONDS sets the duration (<c>make chaos</c>: ten
/// minutes), and ORC_CHAOS_SEED the random events.
/// </summary>
[Slow(Part.Store)]
public sealed class ChaosTests(Lab lab) : LabTest
{
    private const int Stacks = 4;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);

    private readonly int[] _acknowledged = new int[Stacks];
    private readonly int[] _ports = [.. Enumerable.Range(0, Stacks).Select(_ => TestPorts.Next())];
    private int _applied, _refused;

    [Fact, DetectsFailures]
    public async Task Random_kills_and_cuts_lose_nothing_that_was_acknowledged()
    {
        var seed = Number("ORC_CHAOS_SEED", 1);
        var duration = TimeSpan.FromSeconds(Number("ORC_CHAOS_SECONDS", 15));
        TestCommands.SetLimit(duration + s_patience * 4);
        using var stop = new CancellationTokenSource();
        var faults = new FaultInjector(lab, seed);
        lab.Report($"chaos with ORC_CHAOS_SEED={seed}");
        var users = Enumerable.Range(0, Stacks).Select(i => UseAsync(i, new Random(seed + i), stop.Token));
        await Task.WhenAll([faults.RunAsync(stop.Token), .. users, StopAsync(stop, duration)]);
        lab.Report($"{faults.Summary}; {_applied} applies acknowledged, {_refused} not");

        await Wait.UntilAsync("all nodes to be ready", async () =>
            (await lab.OrcAsync("node", "ls", "-o", "json")) is { ExitCode: 0 } nodes && JsonNode.Parse(nodes.Output)!.AsArray().Count(n => Lab.Text(n!, "status") == "NODE_READY") == Lab.Agents.Length);
        var services = (await lab.OrcListAsync("service", "ls")).Where(s => Lab.Text(s!, "stack").StartsWith("chaos", StringComparison.Ordinal)).Select(s => s!).ToList();
        foreach (var service in services)
            Assert.True(VersionOf(service) >= _acknowledged[NumberOf(service)], $"version {_acknowledged[NumberOf(service)]} of {service["stack"]} was acknowledged, {VersionOf(service)} is there");
        Assert.Equal(_acknowledged.Count(version => version > 0), services.Count(s => _acknowledged[NumberOf(s)] > 0));

        var took = await ConvergeAsync(services);
        lab.Report($"everything as asked {took.TotalSeconds:F1} s after the last fault");
        foreach (var service in services)
            await lab.RemoveStackAsync(Lab.Text(service, "stack"));
    }

    /// <summary>The faults go on until each stack has an acknowledged update, because only that can be lost.</summary>
    private async Task StopAsync(CancellationTokenSource stop, TimeSpan duration)
    {
        try
        {
            await Task.Delay(duration);
            await Wait.UntilAsync(() => _acknowledged.All(version => version > 1));
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    private async Task UseAsync(int stack, Random random, CancellationToken stop)
    {
        for (var version = 1; !stop.IsCancellationRequested; version++)
        {
            if ((await lab.ApplyAsync(Compose(stack, version, random.Next(1, 4)), "--detach")).ExitCode == 0)
            {
                _acknowledged[stack] = version;
                Interlocked.Increment(ref _applied);
            }
            else
                Interlocked.Increment(ref _refused);
            if (random.Next(3) == 0)
                await lab.OrcAsync("service", "scale", $"chaos{stack}/web", $"{random.Next(1, 4)}");
            await Task.Delay(random.Next(2000), CancellationToken.None);
        }
    }

    /// <summary>
    /// Waits until each service has exactly the replicas of its newest spec, the hosts run only these, and every node
    /// answers for every service.
    /// </summary>
    private Task<TimeSpan> ConvergeAsync(IReadOnlyList<JsonNode> services) =>
        Wait.UntilNoErrorAsync("everything as asked", () => WrongAsync(services), s_patience);

    private async Task<string> WrongAsync(IReadOnlyList<JsonNode> services)
    {
        if (await lab.OrcAsync("ps", "-o", "json") is not { ExitCode: 0 } answer)
            return "orc ps does not answer";
        var running = JsonNode.Parse(answer.Output)!.AsArray().Where(r => Lab.State(r!) == "RUNNING" && Lab.Text(r!, "desired") != "DESIRED_SHUTDOWN").Select(r => r!).ToList();
        foreach (var service in services)
        {
            var (asked, own) = ((int)service["spec"]!["replicas"]!, running.Where(r => Lab.Text(r, "serviceId") == Lab.Text(service, "id")).ToList());
            if (own.Count != asked || own.Exists(r => Lab.Text(r, "specRevision") != Lab.Text(service, "specRevision")))
                return $"{service["id"]} has {own.Count} of {asked} replicas, of revisions {string.Join(' ', own.Select(r => r["specRevision"]))}";
        }
        var expected = running.Select(r => Lab.Text(r, "id"));
        var strays = FaultInjector.Containers(lab).Select(c => c.Id).Except(expected).ToList();
        if (strays.Count > 0)
            return $"nobody asked for the containers {string.Join(' ', strays)}";
        foreach (var service in services)
            foreach (var agent in Lab.Agents)
                if (await lab.GetAsync(agent, _ports[NumberOf(service)]) is var body && body != $"{VersionOf(service)}")
                    return $"{agent} answers '{body}' for {service["id"]}, asked is version {VersionOf(service)}";
        return "";
    }

    private static int NumberOf(JsonNode service) => int.Parse(Lab.Text(service, "stack")[5..], CultureInfo.InvariantCulture);

    private static int VersionOf(JsonNode service) => int.Parse(service["spec"]!["labels"]!["version"]!.ToString(), CultureInfo.InvariantCulture);

    private static int Number(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var number) ? number : otherwise;

    private string Compose(int stack, int version, int replicas) => $"""
        name: chaos{stack}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "mkdir -p /tmp/w && echo {version} > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            ports: ["{_ports[stack]}:8000"]
            stop_grace_period: 200ms
            deploy:
              replicas: {replicas}
              labels: [version={version}]
              update_config:
                parallelism: 0
        """;
}

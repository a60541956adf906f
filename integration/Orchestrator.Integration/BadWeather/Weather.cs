namespace Orchestrator.Integration.BadWeather;

/// <summary>Disturbs a cluster from a seed. No worker is ever away for long enough to lose its replicas. Outages and
/// loads take turns on their own, so that two things go wrong at once. Each delay here is the length of a fault or of a
/// lull, and awaits no result.</summary>
/// <param name="stack">Its services "web" and "flood" have a replica on each worker.</param>
internal sealed class Weather(Lab lab, string stack, int seed)
{
    private const int OutageSecondsMost = 10;

    // After a dropout TCP waits about as long again, and the next one must not continue that silence.
    private static readonly TimeSpan s_lull = TimeSpan.FromSeconds(OutageSecondsMost + 2);
    private static readonly string[] s_hosts = [.. Lab.Servers, .. Lab.Agents];

    /// <summary>Each path between two hosts crosses two links, and so has a round trip of 80 ms and loses 1 %.
    /// </summary>
    public async Task SpoilLinksAsync()
    {
        foreach (var host in s_hosts)
            await LinkAsync(host, "rtt=40", "loss=0.5");
    }

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(
        RepeatAsync([DropAsync, DropAsync, PauseAsync, LoseServerAsync], new Random(seed), s_lull, stop),
        RepeatAsync(
            [FillUplinkAsync, StallReaderAsync, TakeProcessorsAsync, FloodLogAsync], new Random(seed + 1),
            TimeSpan.FromSeconds(2), stop));

    // Each round has each fault, so that a short run misses none.
    private static async Task RepeatAsync(
        Func<Random, Task>[] faults, Random random, TimeSpan lull, CancellationToken stop)
    {
        for (var turn = 0; !stop.IsCancellationRequested; turn++)
        {
            if (turn % faults.Length == 0)
                random.Shuffle(faults);
            await faults[turn % faults.Length](random);
            await Task.Delay(lull, CancellationToken.None);
        }
    }

    private static string Pick(Random random, string[] hosts) => hosts[random.Next(hosts.Length)];

    private async Task DropAsync(Random random)
    {
        var (host, ms) = (Pick(random, s_hosts), random.Next(1000, OutageSecondsMost * 1000));
        lab.Report($"{host} drops out for {ms} ms");
        await LinkAsync(host, $"drop={ms}");
        await Task.Delay(ms);
    }

    private async Task PauseAsync(Random random)
    {
        var (host, ms) = (Pick(random, s_hosts), random.Next(1000, OutageSecondsMost * 1000));
        var pid = (await lab.ScriptAsync("pid", host)).Succeeded().Trim();
        lab.Report($"{host} pauses for {ms} ms");
        (await TestCommands.RunAsync("kill", ["-STOP", pid])).Succeeded();
        await Task.Delay(ms);
        (await TestCommands.RunAsync("kill", ["-CONT", pid])).Succeeded();
    }

    private async Task LoseServerAsync(Random random)
    {
        var (server, seconds) = (Pick(random, Lab.Servers), random.Next(10, 40));
        lab.Report($"{server} has no power for {seconds} s");
        (await lab.ScriptAsync("power-off", server)).Succeeded();
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        (await lab.ScriptAsync("heal", server)).Succeeded();
        (await lab.ScriptAsync("start", server)).Succeeded();
    }

    private async Task FillUplinkAsync(Random random)
    {
        var replica = ReplicaFor(random, "sends 3 MB at 1 Mbit/s");
        await Task.WhenAll(Lab.Agents.Select(agent => LinkAsync(agent, "up=1000")));
        await OnLaptopAsync($"timeout 90 $0 exec {replica} head -c 3000000 /dev/urandom >/dev/null");
        await Task.WhenAll(Lab.Agents.Select(agent => LinkAsync(agent, "up=0")));
    }

    private Task StallReaderAsync(Random random)
    {
        var replica = ReplicaFor(random, "has three readers that stall");
        return OnLaptopAsync($"for n in 1 2 3; do timeout 30 $0 exec {replica} yes | sleep 30 & done; wait");
    }

    private Task TakeProcessorsAsync(Random random) => OnLaptopAsync(
        $"timeout 40 $0 exec {ReplicaFor(random, "takes all processors")} sh -c "
        + $"'for n in $(seq {2 * Environment.ProcessorCount}); do timeout 15 yes >/dev/null & done; wait'");

    private Task FloodLogAsync(Random random)
    {
        var replica = ReplicaFor(random, "floods its log", "flood");
        return OnLaptopAsync(
            $"timeout 30 $0 exec {replica} sh -c 'yes $(seq 30) | head -n 200000 >/proc/1/fd/1' & "
            + $"timeout 20 $0 logs -f --tail 0 {replica} >/dev/null; wait");
    }

    private string ReplicaFor(Random random, string what, string service = "web")
    {
        var replica = $"{stack}/{service}.{random.Next(Lab.Agents.Length) + 1}";
        lab.Report($"{replica} {what}");
        return replica;
    }

    // An election ends such a command, so its result tells nothing.
    private async Task OnLaptopAsync(string script) =>
        await lab.ScriptAsync("run", "laptop", "sh", "-c", script, Lab.Program("orc"));

    private async Task LinkAsync(string host, params string[] settings) =>
        (await lab.ScriptAsync("link", [host, .. settings])).Succeeded();
}

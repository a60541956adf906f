using System.Diagnostics;
using System.Globalization;

namespace Orchestrator.Bench.Peers;

/// <summary>Watches processes and sends requests for <c>bench/peers.sh</c>, so that no system reports on itself. Each
/// verb prints words for that script, and times as seconds since 1970.</summary>
internal static class PeerProbe
{
    private const int LatencyRounds = 15;
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(50), VisitTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(60);
    private static readonly string[] UncountedPrograms = ["serve", "httpd", "unshare", "tini-static", "sleep"];

    private static double Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;

    public static async Task<int> RunAsync(string[] words)
    {
        var lines = words switch
        {
            ["await", var service, var count, var release, var seconds] =>
                await AwaitReplicasAsync(service, [.. Enumerable.Repeat(release, Number(count))], Number(seconds)),
            ["places", var service] => CountPlaces(service),
            ["visit", var port] => [await VisitUntilInputAsync(new Visitor(Number(port)))],
            ["crash", var service, var port] => [await TimeRestartAsync(service, new Visitor(Number(port)))],
            ["memory"] => [SumMemory()],
            ["latency", var program, .. var arguments] => [await TimeCommandAsync(program, arguments)],
            _ => throw new ArgumentException($"the probe does not know \"{string.Join(' ', words)}\""),
        };
        lines.ForEach(Console.WriteLine);
        return 0;
    }

    /// <summary>Prints a line when it begins to watch. Returns the time at which the replicas have become the wanted
    /// ones, or nothing.</summary>
    private static async Task<List<string>> AwaitReplicasAsync(string service, List<string?> releases, int seconds)
    {
        bool AreWanted() => LabProcess.ReplicasOf(service).Select(r => r.Variable("RELEASE")).SequenceEqual(releases);
        var wereWanted = AreWanted();
        Console.WriteLine("watching");
        for (var end = Now + seconds; Now < end; await Task.Delay(LookPeriod))
        {
            var areWanted = AreWanted();
            if (areWanted && !wereWanted)
                return [Text($"{Now:F3}")];
            wereWanted = areWanted;
        }
        return [];
    }

    private static List<string> CountPlaces(string service) =>
    [
        .. LabProcess.ReplicasOf(service).CountBy(replica => replica.Host).OrderByDescending(host => host.Value)
            .Select(host => Text($"{host.Key} {host.Value}")),
    ];

    /// <summary>Returns the number of visits, that of the failed ones, and the start of the last failed one.</summary>
    private static async Task<string> VisitUntilInputAsync(Visitor visitor)
    {
        var stop = Task.Run(Console.ReadLine);
        var visits = new List<(double Began, Task<string?> Page)>();
        using var timer = new PeriodicTimer(LookPeriod);
        Console.WriteLine("visiting");
        while (await timer.WaitForNextTickAsync() && !stop.IsCompleted)
            visits.Add((Now, visitor.VisitAsync(VisitTimeout)));
        var pages = await Task.WhenAll(visits.Select(visit => visit.Page));
        var failures = visits.Where((_, place) => pages[place] is null).Select(visit => visit.Began).ToList();
        return Text($"{visits.Count} {failures.Count} {failures.LastOrDefault():F3}");
    }

    /// <summary>Kills the first process of an only replica. Returns the seconds until another page is served.</summary>
    private static async Task<string> TimeRestartAsync(string service, Visitor visitor)
    {
        var oldPage = await visitor.VisitAsync(VisitTimeout) ?? throw new IOException($"{service} does not answer");
        var answered = new TaskCompletionSource<TimeSpan>();
        using var process = Process.GetProcessById(LabProcess.ReplicasOf(service).Single().Parent.Id);
        process.Kill();
        var (watch, attempts) = (Stopwatch.StartNew(), new List<Task>());
        async Task AttemptAsync()
        {
            if (await visitor.VisitAsync(VisitTimeout) is { } page && page != oldPage)
                answered.TrySetResult(watch.Elapsed);
        }
        for (; !answered.Task.IsCompleted && watch.Elapsed < RestartTimeout; await Task.Delay(LookPeriod))
            attempts.Add(AttemptAsync());
        await Task.WhenAll(attempts);
        return answered.Task.IsCompleted ? Text($"{(await answered.Task).TotalSeconds:F2}")
            : Text($">{RestartTimeout.TotalSeconds}");
    }

    /// <summary>Returns the PSS of all hosts in MB, its anonymous part, and the share of each program.</summary>
    private static string SumMemory()
    {
        var processes = LabProcess.All.Where(each => each.Host != "" && !UncountedPrograms.Contains(each.Name))
            .Select(each => (each.Role, Pss: each.MegabytesOf("Pss"), Own: each.MegabytesOf("Pss_Anon"))).ToList();
        var programs = processes.GroupBy(each => each.Role).OrderByDescending(same => same.Sum(each => each.Pss))
            .Select(same => Text($"{same.Count()} {same.Key} {same.Sum(each => each.Pss):F0}"));
        return Text($"{processes.Sum(p => p.Pss):F0} {processes.Sum(p => p.Own):F0} {string.Join(", ", programs)}");
    }

    /// <summary>Returns the median of the command's times in milliseconds.</summary>
    private static async Task<string> TimeCommandAsync(string program, string[] arguments)
    {
        var times = new List<double>();
        while (times.Count < LatencyRounds)
        {
            var watch = Stopwatch.StartNew();
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
            await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();
            times.Add(process.ExitCode == 0 ? watch.Elapsed.TotalMilliseconds
                : throw new IOException($"{program} has ended with {process.ExitCode}"));
        }
        return Text($"{times.Order().ElementAt(LatencyRounds / 2):F0}");
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

using System.Collections.Concurrent;
using System.Globalization;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Services with x-orc-sleep stop when they are idle, and real clients wake them.</summary>
public sealed class SleepTests(Lab lab) : LabTest
{
    private const int Services = 10, CyclesOfEach = 50;

    private readonly ConcurrentDictionary<string, bool> _starts = [];
    private readonly ConcurrentQueue<string> _losses = [];
    private int _requests;

    [Fact]
    [AfterGate]
    public async Task A_preview_has_the_files_of_its_parent_sleeps_and_wakes_for_a_request_with_its_password()
    {
        var compose = $$"""
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: [sh, -c, "echo $${ORC_PREVIEW:-parent} >>/www/index.html; exec httpd -f -h /www"]
                stop_signal: SIGKILL
                volumes: ["data:/www"]
                x-orc-http: {host: {{Name}}.test, port: 80}
                x-orc-sleep: 1s
            volumes: {data: }
            """;
        (await lab.ApplyAsync(compose.Replace("sleep: 1s", "sleep: false"), "-n", Name)).Succeeded();
        (await lab.OrcAsync("stack", "allow", Name, "preview:data")).Succeeded();
        (await lab.ApplyAsync(compose, "-n", Name, "--preview", "copy")).Succeeded();
        var login = (await lab.OrcAsync("preview", "password", "copy")).Succeeded().Trim();
        string[] preview = ["-H", $"Host: copy--{Name}.{Name}.test", Lab.Url("agent2", 80)];
        await Wait.UntilAsync(() => ShowsAsync(" sleeping ", "ps", $"{Name}.copy"));

        Assert.Contains("401", (await CurlAsync(preview)).Error);
        Assert.True(await ShowsAsync(" sleeping ", "preview", "ls"));
        Assert.Equal("parent\ncopy\ncopy\n", (await CurlAsync(["-u", login, .. preview])).Succeeded());

        (await lab.OrcAsync("preview", "rm", "copy")).Succeeded();
        Assert.Equal([$"{Name}_data"], (await lab.OrcListAsync("volume", "ls")).Select(v => Lab.Text(v!, "name")));
        Assert.Equal("parent\n", (await CurlAsync("-H", $"Host: {Name}.test", Lab.Url("agent2", 80))).Succeeded());
    }

    [Fact, Slow(Part.Cluster)]
    public async Task No_request_is_lost_in_500_cycles_with_changes_of_the_leader()
    {
        var ports = Enumerable.Range(0, Services).Select(_ => TestPorts.Next()).ToList();
        (await lab.ApplyAsync($"services:\n{string.Concat(ports.Select(ServiceOn))}", "-n", Name)).Succeeded();

        var clients = Task.WhenAll(ports.Select((port, seed) => CallAsync(port, new Random(seed))));
        foreach (var starts in new[] { 100, 250, 400 })
        {
            await Wait.UntilAsync(
                $"{starts} starts", () => Task.FromResult(_starts.Count >= starts || clients.IsCompleted),
                TimeSpan.FromMinutes(5));
            var leader = await Wait.UntilSucceedsAsync(lab.LeaderAsync, e => e is InvalidOperationException);
            (await lab.ScriptAsync("kill", leader)).Succeeded();
            // Only a leader answers this.
            await Wait.UntilAsync(() => ShowsAsync(Name, "stack", "ls"));
            (await lab.ScriptAsync("start", leader)).Succeeded();
        }
        await clients.WaitAsync(TimeSpan.FromMinutes(5), TestContext.Current.CancellationToken);

        lab.Report($"{_requests} requests in {_starts.Count - Services} cycles");
        Assert.True(_losses.IsEmpty, string.Join('\n', _losses));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_service_that_cannot_wake_answers_503_and_raises_an_alert()
    {
        var pinned = ServiceOn(Port).Replace("x-orc-sleep: 1s", "x-orc-sleep: {after: 1s, timeout: 3s}")
            + "    deploy: {placement: {constraints: [node.hostname == agent1]} }";
        (await lab.ApplyAsync($"services:\n{pinned}", "-n", Name)).Succeeded();
        string[] request = ["-H", $"Host: s{Port}.test", Lab.Url("agent2", 80) + "cgi-bin/echo?0"];
        await Wait.UntilAsync(() => ShowsAsync(" sleeping ", "ps", Name));
        (await lab.OrcAsync("node", "drain", "agent1")).Succeeded();
        Assert.False(await ShowsAsync(Name, "doctor"));

        Assert.Contains("503", (await CurlAsync(request)).Error);
        await Wait.UntilAsync(
            "the alert", () => ShowsAsync($"{Name}/s{Port} cannot wake", "alert", "ls"), TimeSpan.FromMinutes(2));

        (await lab.OrcAsync("node", "activate", "agent1")).Succeeded();
        await Wait.UntilAsync(async () => (await CurlAsync(request)).ExitCode == 0);
    }

    // The program starts slowly and is killed without warning, so it hides no mistake in the order of the steps.
    private static string ServiceOn(int port) => $$"""
          s{{port}}:
            image: {{Lab.Registry}}/busybox:1
            command:
              - sh
              - -c
              - |
                mkdir -p /www/cgi-bin; cd /www/cgi-bin; cat /proc/sys/kernel/random/uuid >start
                printf '#!/bin/sh\nsleep $$QUERY_STRING; echo; cat start -' >echo; chmod +x echo
                sleep 0.05; exec httpd -f -h /www
            stop_signal: SIGKILL
            ports: ["{{port}}:80"]
            x-orc-http: {host: s{{port}}.test, port: 80}
            x-orc-sleep: 1s

        """;

    // No proxy repeats a POST. The pauses lie around the moment at which the service falls asleep.
    private async Task CallAsync(int port, Random random)
    {
        for (var starts = 0; starts <= CyclesOfEach && _losses.IsEmpty;)
        {
            await Task.Delay(random.Next(900, 2100), TestContext.Current.CancellationToken);
            var url = Lab.Url(Lab.Agents[random.Next(Lab.Agents.Length)], random.Next(3) == 0 ? port : 80)
                + (random.Next(20) == 0 ? "cgi-bin/echo?2" : "cgi-bin/echo?0");
            var body = Interlocked.Increment(ref _requests).ToString(CultureInfo.InvariantCulture);
            var answer = await CurlAsync("-H", $"Host: s{port}.test", "-d", body, url);
            if (answer.ExitCode != 0 || answer.Output.Split('\n') is not [var start, var echo] || echo != body)
                _losses.Enqueue($"{DateTime.UtcNow:O} s{port} at {url}: {answer.Output} {answer.Error}");
            else if (_starts.TryAdd(start, true))
                starts++;
        }
    }

    private async Task<bool> ShowsAsync(string text, params string[] command) =>
        (await lab.OrcAsync(command)).Output.Contains(text, StringComparison.Ordinal);

    private Task<CommandResult> CurlAsync(params string[] arguments) =>
        lab.ScriptAsync("run", ["client", "curl", "-fsS", "--max-time", "50", .. arguments]);
}

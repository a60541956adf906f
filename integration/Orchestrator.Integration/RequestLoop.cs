using Xunit;

namespace Orchestrator.Integration;

/// <summary>Sends HTTP requests all the time while a test disturbs a service.</summary>
internal sealed class RequestLoop
{
    private const int Batch = 20;
    private const string Script = """
        log=$1; shift
        until [ -e "$log.stop" ]; do
          curl -sS --max-time 5 --rate 50/s -o /dev/null -w '%{http_code}\n' "$@" >>"$log" 2>&1
        done
        """;

    private readonly string _log;
    private readonly Task _running;

    private RequestLoop(Lab lab, string url, string from, string[] options)
    {
        _log = Path.Combine(lab.Directory, from, $"requests-{Guid.NewGuid():N}");
        _running = lab.ScriptAsync("run", [from, "sh", "-c", Script, "loop", _log, .. options, $"{url}?[1-{Batch}]"]);
    }

    private string[] Results => File.Exists(_log) ? File.ReadAllLines(_log) : [];

    /// <summary>Waits until the service answers, and returns when the loop has sent its first requests.</summary>
    public static async Task<RequestLoop> StartAsync(
        Lab lab, string url, string from = "laptop", params string[] options)
    {
        await Wait.UntilAsync($"an answer from {url}", async () =>
            (await lab.ScriptAsync("run", [from, "curl", "-fs", "--max-time", "5", .. options, url])).ExitCode == 0);
        var loop = new RequestLoop(lab, url, from, options);
        await loop.AwaitBatchAsync();
        return loop;
    }

    /// <summary>Ends the loop after further requests. Each request must have got the status 200.</summary>
    public async Task AssertNoneFailedAsync()
    {
        await AwaitBatchAsync();
        await File.WriteAllTextAsync(_log + ".stop", "");
        await _running;
        var failed = Results.Where(r => r != "200").ToList();
        Assert.True(failed.Count == 0, $"among {Results.Length} results:\n{string.Join('\n', failed)}");
    }

    private Task AwaitBatchAsync()
    {
        var goal = Results.Length + Batch;
        return Wait.UntilAsync(() => Results.Length >= goal, $"{Batch} more requests");
    }
}

using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Prometheus;

namespace Orchestrator.Agent.Hosting;

/// <summary>Runs the loops of the agent, and logs and counts their failures.</summary>
internal sealed class AgentLoops
{
    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly Counter _lostLines;

    public AgentLoops(TimeProvider time, ILogger logger)
    {
        var failures = Metrics.WithCustomRegistry(_registry).CreateCounter(
            "orchestrator_loop_failures_total", "Failures of a loop.", "loop");
        _lostLines = Metrics.WithCustomRegistry(_registry).CreateCounter(
            "orchestrator_log_lines_lost_total", "Lines that a log driver could not deliver.", "receiver");
        Supervisor = new Supervisor(time, (loop, error) =>
        {
            logger.LogError(error, "loop {Loop} has failed, and begins again", loop.Title);
            failures.WithLabels(loop.Name).Inc();
        });
    }

    public Supervisor Supervisor { get; }

    /// <summary>Does not wait for the loops after a stop, because one may hang on a dead file server.</summary>
    public Task RunAsync(IEnumerable<BackgroundLoop> loops, CancellationToken stop) =>
        Supervisor.RunAsync(loops, stop).WaitAsync(stop);

    public void CountLostLines(string receiver, long lines) => _lostLines.WithLabels(receiver).Inc(lines);

    public async Task<ByteString> AddMetricsAsync(ByteString others)
    {
        using var text = new MemoryStream();
        others.WriteTo(text);
        await _registry.CollectAndExportAsTextAsync(text);
        return ByteString.CopyFrom(text.ToArray());
    }
}

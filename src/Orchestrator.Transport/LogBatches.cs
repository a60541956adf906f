using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>Sends many log lines in one message, if the reader has asked for that.</summary>
public static class LogBatches
{
    private const int HeadBytes = 48;

    public static IAsyncEnumerable<List<LogLine>> Gather(IAsyncEnumerable<LogLine> lines, CancellationToken stop) =>
        Bursts.GatherAsync(lines, line => line.Text.Length + HeadBytes, stop);

    /// <summary>Returns the messages for the lines.</summary>
    public static IAsyncEnumerable<LogLine> Pack(
        IAsyncEnumerable<LogLine> lines, bool isAsked, CancellationToken stop) =>
        isAsked ? Gather(lines, stop).Select(LogBatch.Join) : lines;
}

using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Terminal;

/// <summary>Prints the logs of several services in the order of their times.</summary>
internal static class MergedLogs
{
    public static async Task<int> ShowAsync(
        Session session, IReadOnlyList<LogsRequest> requests, LogLines lines, CancellationToken cancellation)
    {
        lines.Align(requests.Select(request => request.Service));
        var calls = requests
            .Select(request => session.Api.Logs(lines.Complete(request), cancellationToken: cancellation)).ToList();
        try
        {
            var logs = calls.ConvertAll(call => call.ResponseStream.ReadAllAsync(cancellation)
                .SelectMany(LogBatch.Split));
            await foreach (var burst in LogBatches.Gather(LogOrder.MergeAsync(logs, cancellation), cancellation))
                await lines.WriteAsync(burst, cancellation);
            return lines.AnySourceFailed ? ExitCode.Failed : ExitCode.Done;
        }
        finally
        {
            calls.ForEach(call => call.Dispose());
        }
    }
}

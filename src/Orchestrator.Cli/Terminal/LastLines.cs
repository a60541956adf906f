using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Terminal;

/// <summary>Shows the last lines of a replica's log to explain how it ended.</summary>
internal static class LastLines
{
    private const int Shown = 10;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    // Prints the last lines of the log. Errors are ignored, because the log is only additional information.
    public static async Task ShowAsync(Session session, TextWriter writer, Replica replica, CancellationToken cancellation)
    {
        try
        {
            var request = new LogsRequest { Service = replica.Id, Tail = Shown };
            using var call = session.Api.Logs(request, deadline: DateTime.UtcNow + s_patience, cancellationToken: cancellation);
            await foreach (var line in call.ResponseStream.ReadAllAsync(cancellation))
                if (line.Error.Length == 0)
                    writer.WriteLine($"    {Text.Name(replica)} | {Text.OneLine(Encoding.UTF8.GetString(line.Text.Span))}");
        }
        catch (RpcException)
        {
            return;
        }
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace Orchestrator.Bench.Peers;

/// <summary>Asks a published port of the first worker for its page, on a new connection each time.</summary>
internal sealed partial class Visitor(int port)
{
    // These ports lie between that of the registry and those that the kernel chooses.
    private const int FirstSourcePort = 6000, SourcePorts = 26_000;
    private static readonly IPAddress Client = IPAddress.Parse("10.99.0.254"), Worker = IPAddress.Parse("10.99.0.11");

    // A node may remember the backend of an unanswered connection, so a later visitor begins at other source ports.
    private long _visits = Environment.TickCount64 / 20;

    /// <summary>Returns the page, or null if the visit has failed.</summary>
    public async Task<string?> VisitAsync(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(Client, FirstSourcePort + (int)(Interlocked.Increment(ref _visits) % SourcePorts)));
        try
        {
            await socket.ConnectAsync(Worker, port, limit.Token);
            await socket.SendAsync("GET / HTTP/1.0\r\nHost: web\r\n\r\n"u8.ToArray(), limit.Token);
            using var reader = new StreamReader(new NetworkStream(socket));
            var answer = AnswerPattern().Match(await reader.ReadToEndAsync(limit.Token));
            return answer.Success ? answer.Groups[1].Value : null;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"^HTTP/1\.. 200.*\r\n\r\n(release .*)", RegexOptions.Singleline)]
    private static partial Regex AnswerPattern();
}

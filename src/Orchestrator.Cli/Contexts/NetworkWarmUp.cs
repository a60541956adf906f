using System.Net.Sockets;
using Grpc.Net.Client;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Contexts;

/// <summary>Starts the threads and tables of sockets, timers and gRPC on another core, while the command loads OpenSSL.
/// It sends nothing.</summary>
internal static class NetworkWarmUp
{
    public static void Begin() => ThreadPool.QueueUserWorkItem(_ => Run());

    private static void Run()
    {
        try
        {
            using var limit = new TimeLimit(TimeSpan.FromMinutes(1), CancellationToken.None);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            using var handler = new SocketsHttpHandler { UseProxy = false };
            GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions { HttpHandler = handler }).Dispose();
        }
        catch (SocketException)
        {
            // The real connection reports the same error.
        }
    }
}

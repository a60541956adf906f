using System.Net.Sockets;
using Grpc.Net.Client;
using Orchestrator.Transport;

namespace Orchestrator.Cli;

/// <summary>Connects to this machine's agent by its Unix socket. Commands such as `orc run` manage the machine's own
/// containers through this connection.</summary>
internal static class EngineChannel
{
    public const string EnvironmentVariable = "ORC_ENGINE", DefaultPath = "/run/orchestrator/engine.sock";

    private const string AgentDirectory = "/var/lib/orchestrator/agent";
    private const int UnusedMs = 2000;

    /// <summary>True if this machine is meant to have an agent, even if none answers now.</summary>
    public static bool IsExpected =>
        Path(null) != DefaultPath || Directory.Exists(AgentDirectory);

    public static string Path(string? named) =>
        named ?? (Environment.GetEnvironmentVariable(EnvironmentVariable) is { Length: > 0 } path ? path : DefaultPath);

    /// <exception cref="RefusedException">No agent serves the socket, or this user has no permission to open
    /// it.</exception>
    public static GrpcChannel Open(string path)
    {
        Socket? socket = Connect(path);
        var opened = Environment.TickCount64;
        // The agent closes a connection on which nothing arrives, for example while a large build context is read.
        Socket Take()
        {
            if (Interlocked.Exchange(ref socket, null) is not { } first)
                return Connect(path);
            if (Environment.TickCount64 - opened < UnusedMs)
                return first;
            first.Dispose();
            return Connect(path);
        }
        return GrpcChannel.ForAddress("http://engine", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            MaxSendMessageSize = null,
            HttpHandler = new ProtocolHandler(new SocketsHttpHandler
            {
                UseProxy = false,
                EnableMultipleHttp2Connections = true,
                ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(new NetworkStream(Take(), ownsSocket: true)),
            })
            {
                Probe = ReleaseProbe.ForEngine(),
            },
        });
    }

    // Connects to the socket before the first call, so that the user gets a clear message if no agent runs. Otherwise
    // the call would fail with an error of gRPC.
    private static Socket Connect(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            var reason = e.SocketErrorCode == SocketError.AccessDenied ? "only root may open it"
                : $"start one with `orcd dev` or `orcd agent`; if it has another socket, set ${EnvironmentVariable} to "
                    + "its path";
            throw new RefusedException($"no agent of this machine answers at {path}: {reason}", ExitCode.Unreachable);
        }
    }
}

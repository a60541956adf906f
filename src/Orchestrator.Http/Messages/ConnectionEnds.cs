using System.Net.Sockets;

namespace Orchestrator.Http.Messages;

/// <summary>Tells the usual ends of a connection from faults of this program.</summary>
internal static class ConnectionEnds
{
    /// <summary>
    /// True for errors that only mean the end of a connection. They are no bugs, because clients may disconnect at any
    /// time.
    /// </summary>
    public static bool IsEnd(Exception error) =>
        error is IOException or SocketException or ObjectDisposedException or OperationCanceledException
            or System.Security.Authentication.AuthenticationException;
}

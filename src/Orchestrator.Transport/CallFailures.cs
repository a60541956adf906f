using Grpc.Core;

namespace Orchestrator.Transport;

/// <summary>Explains why a call to a server has failed. The texts of .NET name its own settings and frames.</summary>
public static class CallFailures
{
    /// <summary>A server sends this header when a stream has begun, which may then be silent for long.</summary>
    public const string BegunHeader = "x-orc-begun";

    /// <summary>True if the other side does not know the method, because it has an earlier release.</summary>
    public static bool IsUnknownMethod(RpcException e) => e.StatusCode == StatusCode.Unimplemented
        || e.Status.Detail.StartsWith("unknown call", StringComparison.Ordinal);

    /// <summary>A server's message begins with these words if a change may still take effect.</summary>
    public const string UnknownResult = "the change may or may not have been made";

    public static bool HasUnknownResult(RpcException failure) =>
        failure.Status.Detail.StartsWith(UnknownResult, StringComparison.Ordinal);

    public static string Describe(RpcException failure) => failure.Status.DebugException?.GetBaseException() switch
    {
        null => failure.Status.Detail,
        NoServerException refused => refused.Message,
        // In TLS 1.3, a client learns only after the handshake that its certificate was refused.
        var cause when cause.Message.Contains("alert", StringComparison.Ordinal) => cause.Message,
        _ => "the connection to the server was lost",
    };

    /// <summary>Returns whether the server has begun a stream that has failed since.</summary>
    public static bool HadBegun(Task<Metadata> responseHeaders) =>
        responseHeaders.IsCompletedSuccessfully && responseHeaders.Result.Get(BegunHeader) is not null;
}

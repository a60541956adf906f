using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>Chooses the <see cref="Lane"/> of a call.</summary>
public static class Lanes
{
    public const string SessionPath = "/orchestrator.v1.Dispatcher/Session";

    // A slow uplink sends this within the limit of a quick ping.
    private const int SmallBytes = 32 << 10;

    /// <param name="request">The only request of the call, or null if it has a stream of them.</param>
    /// <param name="hasOtherServer">False if nothing could be gained by giving a silent server up early.</param>
    public static Lane Of(IMethod method, object? request, bool hasOtherServer)
    {
        if (method.FullName == SessionPath)
            return Lane.Session;
        return hasOtherServer && IsRepeated(method, request) ? Lane.Quick : Lane.Patient;
    }

    private static bool IsRepeated(IMethod method, object? request) => request switch
    {
        LogsRequest logs => logs.Follow,
        WatchStackRequest or WatchRunRequest or StatsRequest or ReadRunLogRequest => true,
        IMessage message => method.Type == MethodType.Unary && message.CalculateSize() <= SmallBytes,
        _ => false,
    };
}

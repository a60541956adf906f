using Grpc.Core;

namespace Orchestrator.Control.Volumes;

/// <summary>A node has answered with an error. Unlike a lost connection, this will probably happen again.</summary>
internal sealed class NodeRefusalException(string message)
    : RpcException(new Status(StatusCode.FailedPrecondition, message));

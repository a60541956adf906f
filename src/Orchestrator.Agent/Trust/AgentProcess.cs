using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Agent.Trust;

/// <summary>Identifies this agent process to the servers. The certificate is not enough for that, because a copy of
/// this virtual machine has the same certificate.</summary>
/// <param name="identityDirectory">The directory with the node's credentials. The servers name it in their error
/// message, because a copied machine can join as a new node after this directory is deleted.</param>
internal sealed class AgentProcess(string identityDirectory)
{
    private readonly string _id = Guid.NewGuid().ToString("N");
    private volatile bool _wasRefused;
    private volatile PlannedStop _stop;

    /// <summary>
    /// The time for which an agent waits after the servers refused it because its machine is a copy of another one. The
    /// original agent needs less time to connect to a new leader, so the copy cannot take its place.
    /// </summary>
    public static TimeSpan PauseOfCopy { get; } = TimeSpan.FromSeconds(10);

    public void Introduce(Register register)
    {
        (register.Process, register.WasRefused, register.IdentityDirectory) = (_id, _wasRefused, identityDirectory);
        register.Stop = _stop;
    }

    /// <summary>Returns the announcement of a stop. Later sessions of this process repeat it.</summary>
    public AnnounceNodeStopRequest Announce(PlannedStop stop) =>
        new AnnounceNodeStopRequest { Process = _id, Stop = _stop = stop };

    public void Accepted() => _wasRefused = false;

    /// <summary>Returns whether the servers refused this machine because another one with the same identity is
    /// connected.</summary>
    public bool IsRefused(Exception e)
    {
        var isRefused = e is RpcException { StatusCode: StatusCode.AlreadyExists };
        _wasRefused |= isRefused;
        return isRefused;
    }
}

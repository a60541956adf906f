using Orchestrator.Model.Policies;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Says how much the clients of a socket may do.</summary>
/// <param name="Stack">The stack of the service that has mounted the socket.</param>
/// <param name="SeesAll">True if all containers of the node are visible.</param>
/// <param name="IsRoot">True if everything is allowed.</param>
internal sealed record SocketRights(string Stack, bool SeesAll = false, bool IsRoot = false)
{
    public static SocketRights Root { get; } = new("", true, true);

    public string? OnlyStack => SeesAll || IsRoot ? null : Stack;

    public void Demand(RouteAccess access, string call)
    {
        if (IsRoot || access == RouteAccess.OwnStack || (access == RouteAccess.Read && SeesAll))
            return;
        throw DockerException.Forbidden(access == RouteAccess.Read ? new Need(call, "docker", "read").Explain(Stack)
            : $"{new Need(call, "docker", "root").Explain(Stack)} (this makes the service root on its node)");
    }
}

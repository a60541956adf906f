using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>The processes of the containers whose namespaces are joined, or 0 for none.</summary>
internal sealed record SharedNamespaces(int Network, int Pids)
{
    /// <summary>The container whose network is joined.</summary>
    public LocalRecord? NetworkOwner { get; init; }

    /// <summary>The ids of all containers whose namespaces are joined.</summary>
    public IReadOnlyList<string> Owners { get; init; } = [];

    public Attachment? OwnerAttachment { get; init; }
}

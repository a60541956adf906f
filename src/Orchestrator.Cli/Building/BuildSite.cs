using Orchestrator.Cli.Calls;
using Orchestrator.Model.Images;

namespace Orchestrator.Cli.Building;

/// <summary>A machine that builds.</summary>
/// <param name="NodeId">The node; empty for this machine.</param>
/// <param name="Platform">The platform for which it builds; empty if it is not known.</param>
internal sealed record BuildSite(string NodeId, string Hostname, string Platform)
{
    public static BuildSite Here { get; } = new BuildSite("", "", $"{Oci.Platform.Current}");

    /// <summary>Makes the session send its calls about builds and images to this machine.</summary>
    public void Enter(Session session)
    {
        if (NodeId.Length == 0)
            session.UseAgentAsEngine();
        else
            session.UseClusterAsEngine(new Grpc.Core.Metadata.Entry(BuildNodes.Header, NodeId));
    }

    public override string ToString() => NodeId.Length == 0 ? "this machine" : $"node {Text.OneLine(Hostname)}";
}

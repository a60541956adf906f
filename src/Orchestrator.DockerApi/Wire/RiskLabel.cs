using Grpc.Core;
using Orchestrator.Model.Checks;

namespace Orchestrator.DockerApi.Wire;

/// <summary>The label by which a client of Docker accepts risks, because it has no flag for that.</summary>
internal static class RiskLabel
{
    private const string Name = "orc.accept";

    public static string[] Read(IEnumerable<KeyValuePair<string, string>> labels) =>
        RiskTrailer.Split(labels.FirstOrDefault(label => label.Key == Name).Value);

    public static string Explain(RpcException refusal) => refusal.Status.Detail
        + (RiskTrailer.Read(refusal) is [_, ..] ids
            ? $"\nin place of --accept, docker needs the label {Name}={string.Join(',', ids)} at the service or node"
            : "");
}

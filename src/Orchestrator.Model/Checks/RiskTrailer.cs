using Grpc.Core;

namespace Orchestrator.Model.Checks;

/// <summary>The trailer by which a refusal names the risks that its caller may accept.</summary>
public static class RiskTrailer
{
    private const string Key = "x-orc-risks";

    public static Metadata Create(IReadOnlyCollection<string> ids) =>
        ids.Count == 0 ? [] : [new Metadata.Entry(Key, string.Join(',', ids))];

    public static string[] Read(RpcException refusal) => Split(refusal.Trailers.GetValue(Key));

    /// <summary>Reads a list as people write it, such as "0a1b2c3d,4e5f6a7b".</summary>
    public static string[] Split(string? ids) =>
        ids?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
}

using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Policies;

/// <summary>Finds the paths of a project that are safe to permit. A container can put a link into a writable directory,
/// so no such path may lie inside another one.</summary>
internal static class CheckoutPaths
{
    public static IEnumerable<Need> NeedsOf(StackSpec spec, string kind) =>
        spec.Services.SelectMany(service => NodeNeeds.Of(spec.Name, service))
            .Where(need => need.Kind == kind).DistinctBy(need => need.Value);

    /// <param name="all">Has the permits of each stack whose containers could put a link into the checkout.</param>
    public static List<string> FindWritable(StackPolicy policy, StackPolicy all, StackSpec spec, List<string> roots)
    {
        var written = NeedsOf(spec, "path").ToList();
        var (writable, readable) = (ValuesOf(all, "path:"), ValuesOf(all, "read-path:"));
        return
        [
            .. from need in written
               where IsInCheckout(roots, need.Value) && !Permits.Allow(policy.Permits, need)
               where !writable.Concat(written.Select(other => other.Value))
                   .Any(other => other != need.Value && DataPaths.Overlap(other, need.Value))
               where !readable.Exists(other => other != need.Value && DataPaths.IsWithin(other, need.Value))
               select need.Permit,
        ];
    }

    public static List<string> ValuesOf(StackPolicy policy, string kind) =>
        [.. policy.Permits.Where(p => p.StartsWith(kind, StringComparison.Ordinal)).Select(p => p[kind.Length..])];

    public static bool IsInCheckout(List<string> roots, string path) =>
        roots.Exists(root => DataPaths.IsWithin(path, root))
        && path == DataPaths.Normalize(path) && !path.Split('/').Contains("..") && !path.Contains('*')
        && !TextTemplate.IsTemplate(path);
}

using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Services;

/// <summary>The keys of a service that the cluster does not act on. A value passes only if the service could not tell
/// the difference.</summary>
internal static class IgnoredKeys
{
    public static readonly Dictionary<string, Action<Field, ServiceDraft>> Keys = new()
    {
        ["attach"] = NoEffect("`orc logs -f` follows a service"),
        ["develop"] = NoEffect("it is for building on one machine"),
        ["pull_refresh_after"] = NoEffect("the image is resolved to a digest whenever the file is applied"),
        ["mem_swappiness"] = NoEffect("cgroup version 2 has no such setting; memswap_limit allows swapping"),
        ["cpu_count"] = NoEffect("Docker uses it only on Windows; write `cpus`"),
        ["cpu_percent"] = NoEffect("Docker uses it only on Windows; write `cpus`"),
        ["cpu_rt_period"] = NoEffect("containers get no real-time share of the CPU"),
        ["cpu_rt_runtime"] = (f, _) => f.RefuseIf(
            f.Node is not YamlScalar { Value: "0" },
            "containers get no real-time share of the CPU; write `cpu_shares` or `cpuset`"),
        ["oom_kill_disable"] = (f, _) => f.RefuseIf(
            f.Flag() == true, "cgroup version 2 has no such setting; leave it out, and raise `mem_limit` if needed"),
        ["external_links"] = (f, _) => ReadExternalLinks(f),
    };

    private static Action<Field, ServiceDraft> NoEffect(string why) =>
        (field, _) => field.Warn($"has no effect: {why}");

    private static void ReadExternalLinks(Field field)
    {
        field.Warn("has no effect: services of other stacks are reached through a network that both join");
        foreach (var item in field.Items("a list of names"))
            item.RefuseIf(
                item.Text("a name")?.Split(':') is [var name, var alias] && name != alias,
                "the alias would not resolve; add it to `aliases` of the other service, in a network that both join");
    }
}

using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>What a container gets for its GPUs and its other CDI devices.</summary>
public sealed record GpuAccess
{
    public static GpuAccess None { get; } = new GpuAccess();

    public IReadOnlyList<DeviceMapping> Devices { get; init; } = [];

    /// <summary>They replace the container's own variables of the same names.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    public IReadOnlyList<MountConfig> Mounts { get; init; } = [];

    /// <summary>The stage is the name in a runtime's configuration, such as "createContainer".</summary>
    public IReadOnlyList<(string Stage, HookConfig Hook)> Hooks { get; init; } = [];

    public IReadOnlyList<uint> Groups { get; init; } = [];

    public bool IsEmpty => Devices.Count + Mounts.Count + Hooks.Count == 0;

    /// <summary>A later part wins where two name the same path or variable.</summary>
    public static GpuAccess Join(IReadOnlyList<GpuAccess> parts) => new GpuAccess
    {
        Devices = KeepLast(parts.SelectMany(part => part.Devices), device => device.Target),
        Environment = KeepLast(parts.SelectMany(part => part.Environment), variable => variable.Split('=')[0]),
        Mounts = [.. KeepLast(parts.SelectMany(part => part.Mounts), mount => mount.Destination)
            .OrderBy(mount => mount.Destination.Count(letter => letter == '/'))],
        Hooks = [.. parts.SelectMany(part => part.Hooks)],
        Groups = [.. parts.SelectMany(part => part.Groups).Distinct()],
    };

    public HooksConfig? ToHooks() => Hooks.Count == 0 ? null : new HooksConfig
    {
        Prestart = HooksOf("prestart"), CreateRuntime = HooksOf("createRuntime"),
        CreateContainer = HooksOf("createContainer"), StartContainer = HooksOf("startContainer"),
        Poststart = HooksOf("poststart"), Poststop = HooksOf("poststop"),
    };

    private List<HookConfig> HooksOf(string stage) => [.. Hooks.Where(each => each.Stage == stage).Select(h => h.Hook)];

    private static List<T> KeepLast<T>(IEnumerable<T> all, Func<T, string> key) =>
        [.. all.GroupBy(key).Select(same => same.Last())];
}

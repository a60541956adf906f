namespace Orchestrator.Model.Specs;

/// <summary>The names of the levels of <c>x-orc-isolation</c>.</summary>
public static class IsolationLevels
{
    public const string Key = "x-orc-isolation", EgressKey = "x-orc-egress", Accepted = "none, user or sandbox";

    /// <summary>The names of runtimes by which Docker's clients ask for a level.</summary>
    public const string SandboxRuntime = "runsc", UserRuntime = "orc-userns";

    public static string Word(this Isolation level) => level.ToString().ToLowerInvariant();

    public static Isolation? Parse(string? word) => word switch
    {
        "none" => Isolation.None,
        "user" => Isolation.User,
        "sandbox" => Isolation.Sandbox,
        _ => null,
    };

    public static Isolation OfRuntime(string? runtime) => runtime switch
    {
        SandboxRuntime => Isolation.Sandbox,
        UserRuntime => Isolation.User,
        _ => Isolation.None,
    };

    public static string Runtime(this Isolation level) => level switch
    {
        Isolation.Sandbox => SandboxRuntime,
        Isolation.User => UserRuntime,
        _ => "orc-runtime",
    };

    public static Isolation AtLeast(this Isolation level, Isolation least) => level > least ? level : least;

    public static Isolation IsolationLevel(this ServiceSpec spec) => spec.Container?.Isolation ?? Isolation.None;

    public static bool HasEgressList(this ServiceSpec spec) => (spec.Egress ?? spec.DemandedEgress) is not null;

    /// <summary>Returns the paths of a node whose owners an isolated container needs mapped.</summary>
    public static IEnumerable<string> HostPaths(this ContainerSpec container) => container.Mounts
        .Where(mount => mount is { Type: MountType.Bind, Files: null }).Select(mount => mount.Source);

    /// <summary>Returns whether both have the same level and the same egress lists.</summary>
    public static bool HasLimitsOf(this ServiceSpec spec, ServiceSpec other) => ReferenceEquals(spec, other)
        || (spec.IsolationLevel() == other.IsolationLevel() && Equals(spec.Egress, other.Egress)
            && Equals(spec.DemandedEgress, other.DemandedEgress));

    /// <summary>Returns the keys by which a service limits its replicas.</summary>
    public static IEnumerable<string> KeysOf(ServiceSpec spec)
    {
        if (spec.IsolationLevel() != Isolation.None || spec.Raised is not null)
            yield return Key;
        if (spec.HasEgressList())
            yield return EgressKey;
    }

    /// <summary>Returns an empty text if there is no list.</summary>
    public static string Describe(EgressList? list) => list is null ? "" : $"[{string.Join(", ", list.Allowed)}]";
}

namespace Orchestrator.Model.Specs;

/// <summary>Tells the values that the leader has filled in from those that a user has written. A written value keeps
/// its whole meaning, while a default gives way wherever it would do harm.</summary>
public static class DefaultKeys
{
    public const string Key = "x-orc-defaults", Recommended = "2027", None = "none";

    public const string Update = "update_config", Rollback = "rollback_config";

    public const string Order = "order", Parallelism = "parallelism", FailureKey = "failure_action";

    public const string Drain = "x-orc-drain", Fence = "x-orc-fence-after", RestartKey = "restart";

    public const string AdviceForSoleProgram =
        "if the program cannot run twice, write `order: stop-first` in deploy.update_config";

    /// <summary>Stored stacks and log entries may still have <see cref="None"/>.</summary>
    public static bool IsSet(string name) => name is "" or Recommended or None;

    /// <summary>Returns the reason why new input must not name this set of defaults, or null.</summary>
    public static string? FindSetError(string name) => name switch
    {
        "" or Recommended => null,
        None => "none is no longer accepted; leave the setting out. To keep the updates of a service as they were, "
            + "write `order: stop-first` and `failure_action: pause` in its deploy.update_config",
        _ => $"got '{ShortText.Of(name, 20)}'; expected {Recommended}, or leave the setting out",
    };

    public static bool IsDefault(this RolloutPolicy? policy, string key) => policy?.DefaultKeys.Contains(key) == true;

    public static bool IsDefault(this ServiceSpec spec, string key) => spec.DefaultKeys.Contains(key);

    public static bool HasDefaults(this ServiceSpec spec) =>
        spec.DefaultKeys.Count > 0 || spec.Update?.DefaultKeys.Count > 0 || spec.Rollback?.DefaultKeys.Count > 0;

    public static (long Ms, bool IsDefault) DrainOf(this ServiceSpec spec) => (spec.DrainMs, spec.IsDefault(Drain));

    /// <summary>Changes the given spec, and returns it.</summary>
    public static ServiceSpec SetDrain(this ServiceSpec spec, (long Ms, bool IsDefault) drain)
    {
        spec.DrainMs = drain.Ms;
        spec.DefaultKeys.Remove(Drain);
        if (drain.IsDefault)
            spec.DefaultKeys.Add(Drain);
        return spec;
    }

    /// <summary>Returns an entry of <see cref="WrittenKeys"/>.</summary>
    public static string NameOf(string service, params string[] path) => $"{service} {string.Join('.', path)}";

    /// <summary>Returns the spec as its author wrote it. It may be the given object.</summary>
    public static ServiceSpec WithoutDefaults(this ServiceSpec spec) => spec.HasDefaults() ? Clear(spec.Clone()) : spec;

    /// <summary>Returns a copy of the stack as its author wrote it.</summary>
    public static StackSpec WithoutDefaults(this StackSpec stack)
    {
        var written = stack.Clone();
        foreach (var service in written.Services)
            Clear(service);
        return written;
    }

    /// <summary>Removes the defaults from the given spec, and returns it.</summary>
    public static ServiceSpec Clear(ServiceSpec spec)
    {
        (spec.Update, spec.Rollback) = (Clear(spec.Update), Clear(spec.Rollback));
        spec.DrainMs = spec.IsDefault(Drain) ? 0 : spec.DrainMs;
        spec.FenceAfterMs = spec.IsDefault(Fence) ? 0 : spec.FenceAfterMs;
        spec.Restart?.IsUnwritten = false;
        spec.DefaultKeys.Clear();
        return spec;
    }

    private static RolloutPolicy? Clear(RolloutPolicy? policy)
    {
        if (policy is null)
            return null;
        policy.Order = policy.IsDefault(Order) ? RolloutOrder.StopFirst : policy.Order;
        policy.FailureAction = policy.IsDefault(FailureKey) ? FailureAction.Pause : policy.FailureAction;
        policy.ParallelismPercent = policy.IsDefault(Parallelism) ? 0 : policy.ParallelismPercent;
        policy.DefaultKeys.Clear();
        var wasUnwritten = policy.IsUnwritten;
        policy.IsUnwritten = false;
        return wasUnwritten && policy.CalculateSize() == 0 ? null : policy;
    }
}

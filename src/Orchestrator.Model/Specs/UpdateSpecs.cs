namespace Orchestrator.Model.Specs;

/// <summary>Reads <c>x-orc-update</c> in specs.</summary>
public static class UpdateSpecs
{
    public const long EveryMsMin = 60_000, EveryMsMax = 7 * StandbySpecs.DayMs, AgeMsMax = 365 * StandbySpecs.DayMs;

    private const long AgeMsDefault = 3 * StandbySpecs.DayMs, EveryMsDefault = 3_600_000;

    public static long AgeMs(this AutoUpdate policy) => policy.HasMinAgeMs ? policy.MinAgeMs : AgeMsDefault;

    public static long IntervalMs(this AutoUpdate policy) => policy.EveryMs > 0 ? policy.EveryMs : EveryMsDefault;

    /// <summary>Returns the service whose key decides about this one's image, or null if none does. A step of
    /// <c>pre_start</c> must run the same image as its service.</summary>
    public static ServiceSpec? FindOwner(StackSpec stack, ServiceSpec spec) => spec.AutoUpdate is not null ? spec
        : stack.Services.FirstOrDefault(owner => owner.AutoUpdate is not null && IsStepOf(owner, spec));

    public static bool IsStepOf(ServiceSpec owner, ServiceSpec step) =>
        owner.Container.Image == step.Container.Image && StartSteps.Of(owner).Contains(step.Name);

    /// <summary>Returns a copy of the spec with another digest of its image.</summary>
    public static ServiceSpec WithDigest(this ServiceSpec spec, string digest, IEnumerable<string> platforms)
    {
        var next = spec.Clone();
        next.Container.ImageDigest = digest;
        next.ImagePlatforms.Clear();
        next.ImagePlatforms.Add(SpecPlatforms.Normalize(platforms));
        return next;
    }
}

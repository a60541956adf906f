namespace Orchestrator.Model.Specs;

/// <summary>Reads and writes the GPUs that a spec asks for.</summary>
public static class GpuAsks
{
    /// <summary>The name of GPUs among the generic resources, and among capabilities.</summary>
    public const string Resource = "gpu";

    public const string All = "all", Any = "any";
    public const int MaxCount = 64;

    /// <summary>The capabilities that choose parts of NVIDIA's driver. Each of them implies a GPU.</summary>
    public static IReadOnlyList<string> DriverParts { get; } =
        ["compute", "compat32", "graphics", "utility", "video", "display"];

    public static bool IsCapability(string name) => name is Resource or "nvidia" || DriverParts.Contains(name);

    /// <summary>Returns whether a device has a name such as "nvidia.com/gpu=all" in place of a path.</summary>
    public static bool IsCdiName(string device) => device.Split('=') is [var kind, { Length: > 0 }]
        && kind.Split('/') is [{ Length: > 0 }, { Length: > 0 }];

    /// <summary>Returns whether the text can be a number, a UUID or the name of a MIG device.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= 100 && text is not Any
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or ':');

    public static string[] GpuEntries(this ContainerSpec? container) =>
        container is { Gpus.Length: > 0 } ? container.Gpus.Split(',') : [];

    public static IEnumerable<string> NamedGpus(this ContainerSpec? container) =>
        container.GpuEntries().Where(entry => entry is not (All or Any));

    public static int CountedGpus(this ContainerSpec? container) => container.GpuEntries().Count(entry => entry == Any);

    public static long ReservedGpus(this ServiceSpec spec) =>
        spec.Reservations?.Generic.GetValueOrDefault(Resource) ?? 0;

    /// <summary>Returns the number of GPUs that the scheduler chooses for a replica.</summary>
    public static long ChosenGpus(this ServiceSpec spec) => Math.Max(spec.ReservedGpus(), spec.Container.CountedGpus());

    public static bool NeedsEighthLevel(ContainerSpec container) =>
        container.GpuDriver.Length + container.GpuCapabilities.Count > 0
        || container.GpuEntries().Any(entry => entry != All && !entry.All(char.IsAsciiDigit))
        || container.Devices.Any(device => IsCdiName(device.Source));

    /// <summary>Adds one of Docker's requests for devices.</summary>
    /// <param name="count">Null means all, unless there are ids.</param>
    public static void Add(
        ContainerSpec container, string driver, IEnumerable<string> capabilities, int? count, IReadOnlyList<string> ids)
    {
        // Such a name may be that of any device, so the permit for GPUs must not cover it.
        container.Devices.Add(
            ids.Where(IsCdiName).Select(name => new Device { Source = name, Target = name, Permissions = "rwm" }));
        var entries = ids.Count > 0 ? ids.Where(id => !IsCdiName(id))
            : count is null ? [All] : Enumerable.Repeat(Any, count.Value);
        var known = container.GpuEntries();
        container.Gpus = string.Join(',', known.Concat(entries.Where(each => each == Any || !known.Contains(each))));
        container.GpuCapabilities.Add(capabilities.Intersect(DriverParts).Except(container.GpuCapabilities).ToList());
        // Only a choice needs the driver, so a file without one keeps the spec that it had in 0.7.0.
        if (count > 0 && driver.Length > 0)
            container.GpuDriver = driver;
    }
}

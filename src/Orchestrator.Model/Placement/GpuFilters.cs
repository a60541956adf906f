using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Placement;

/// <summary>The filters for GPUs, and for other devices that nodes know by name.</summary>
internal static class GpuFilters
{
    private static readonly Filter HasGpu = new Filter(
        "has no GPU", candidate => candidate.Node.Description?.GenericResources.GetValueOrDefault(GpuAsks.Resource) > 0)
    {
        Remedy = node => node.Description?.GpuObstacle ?? "",
    };

    public static IEnumerable<Filter> Of(ServiceSpec spec, string stack)
    {
        if (spec.Container is { Gpus.Length: > 0 })
            yield return HasGpu;
        if (spec.ChosenGpus() is > 0 and var count)
            yield return new Filter(
                $"lacks {count} {(spec.Container.GpuDriver + " gpu").TrimStart()}",
                candidate => candidate.Gpus.Choose(spec, stack) is not null)
            {
                Remedy = HasGpu.Remedy,
            };
        // The names are unknown where only a flag of the agent counts the GPUs.
        foreach (var name in spec.Container.NamedGpus())
            yield return new Filter($"has no GPU {name}", candidate => candidate.Node.Description is var node
                && (node.Gpus.Count == 0 || node.DeviceNames.Any(known => known.Split('=')[^1] == name)));
        foreach (var name in CdiNamesOf(spec))
            yield return new Filter(
                $"has no device {name}", candidate => candidate.Node.Description.DeviceNames.Contains(name));
    }

    /// <summary>Returns a text that is equal for specs with equal filters.</summary>
    public static string KeyOf(ServiceSpec spec, string stack) => string.Join(
        ' ',
        [spec.Container?.Gpus, spec.Container?.GpuDriver, spec.ChosenGpus() > 0 ? stack : "", .. CdiNamesOf(spec)]);

    private static IEnumerable<string> CdiNamesOf(ServiceSpec spec) => spec.Container is { Devices.Count: > 0 }
        ? spec.Container.Devices.Select(device => device.Source).Where(GpuAsks.IsCdiName) : [];
}

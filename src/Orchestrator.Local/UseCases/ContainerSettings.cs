using System.Text.Json;
using Google.Protobuf.Collections;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Local.UseCases;

/// <summary>Merges the settings of a container and its image. They become the settings of an image that is made from
/// the container.</summary>
internal static class ContainerSettings
{
    private const long NanosecondsPerMillisecond = 1_000_000;

    public static ExecutionParameters Of(LocalSpec local, ImageConfig image)
    {
        var spec = local.Container;
        var hasEntrypoint = spec.EntrypointSet || spec.Entrypoint.Count > 0;
        var hasCommand = spec.CommandSet || spec.Command.Count > 0;
        var imageLabels = PreviewLabels.Of(spec.Labels.GetValueOrDefault(SwarmNames.StackLabel, ""), image.Labels);
        return new ExecutionParameters
        {
            // If the container has its own entrypoint, drop the image's command, because it was meant as arguments of
            // the image's entrypoint.
            Entrypoint = hasEntrypoint ? spec.Entrypoint : image.Execution?.Entrypoint,
            Cmd = hasCommand ? spec.Command : hasEntrypoint ? null : image.Execution?.Cmd,
            Env = MergeVariables(image.Env, local) is { Count: > 0 } variables ? variables : null,
            User = spec.User.Length > 0 ? spec.User : image.Execution?.User,
            WorkingDir = spec.WorkingDir.Length > 0 ? spec.WorkingDir : image.Execution?.WorkingDir,
            StopSignal = spec.StopSignal.Length > 0 ? spec.StopSignal : image.StopSignal,
            Labels = Merge(imageLabels, spec.Labels) is { Count: > 0 } labels ? labels : null,
            ExposedPorts = Keys(image.ExposedPorts, local.Ports.Select(Port).Concat(local.ExposedPorts)),
            Volumes = Keys(image.Volumes, spec.Mounts.Where(IsAnonymous).Select(m => m.Target)),
            Healthcheck = spec.Healthcheck is { } check ? Check(check) : image.Healthcheck,
            Shell = image.Execution?.Shell,
        };
    }

    private static List<string> MergeVariables(IEnumerable<string> image, LocalSpec local) =>
    [
        .. image.Where(v =>
            !local.Container.Environment.Keys.Concat(local.UnsetVariables).Contains(v.Split('=', 2)[0])),
        .. local.Container.Environment.OrderBy(v => v.Key, StringComparer.Ordinal).Select(v => $"{v.Key}={v.Value}"),
    ];

    private static Dictionary<string, string> Merge(
        IReadOnlyDictionary<string, string> image, MapField<string, string> added)
    {
        var merged = new Dictionary<string, string>(image);
        foreach (var (name, value) in added)
            merged[name] = value;
        return merged;
    }

    private static Dictionary<string, JsonElement>? Keys(IEnumerable<string> image, IEnumerable<string> added)
    {
        var empty = JsonElement.Parse("{}");
        var keys = image.Union(added).ToDictionary(k => k, _ => empty);
        return keys.Count > 0 ? keys : null;
    }

    private static string Port(PortSpec port) => $"{port.Target}/{port.Protocol.ToString().ToLowerInvariant()}";

    private static bool IsAnonymous(MountSpec mount) => mount.Type == MountType.Volume && mount.Source.Length == 0;

    private static ImageHealthcheck Check(Healthcheck check) => new()
    {
        Test = check.Test,
        Interval = check.IntervalMs * NanosecondsPerMillisecond,
        Timeout = check.TimeoutMs * NanosecondsPerMillisecond,
        StartPeriod = check.StartPeriodMs * NanosecondsPerMillisecond,
        StartInterval = check.StartIntervalMs * NanosecondsPerMillisecond,
        Retries = check.Retries,
    };
}

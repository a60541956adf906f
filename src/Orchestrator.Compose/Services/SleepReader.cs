using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads x-orc-sleep.</summary>
internal static class SleepReader
{
    private const string PathAccepted = "an exact path without a query, such as /healthz";

    private static readonly Keys<SleepSpec> s_keys = new("x-orc-sleep")
    {
        { "after", ReadAfter },
        { "timeout", (f, s) => s.TimeoutMs = ReadTime(f, SleepSpecs.TimeoutMsMax, "1s to 1h") },
        { "queue", (f, s) => s.Queue = f.Integer(1, SleepSpecs.QueueMax) ?? 0 },
        { "cpu", (f, s) => s.CpuPercent = ValueReaders.Percent(f, SleepSpecs.CpuPercentMax) },
        { "ignore", (f, s) => s.Ignore.Add(ReadList(f, ReadPath)) },
        { "with", (f, s) => s.With.Add(ReadList(f, item => item.Text("the name of a service"))) },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        var sleep = new SleepSpec();
        if (field.IsMapping)
            s_keys.Read(field, sleep);
        else if (!IsFlag(field))
            ReadAfter(field, sleep);
        else if (field.Flag() != true)
        {
            service.Spec.StaysAwake = true;
            return;
        }
        service.Spec.Sleep = sleep;
        service.Stack.AtLast(() => Check(field, service));
    }

    private static bool IsFlag(Field field) => (field.Node as YamlScalar)?.Value.ToLowerInvariant()
        is "true" or "yes" or "on" or "y" or "false" or "no" or "off" or "n";

    private static void Check(Field field, ServiceDraft service)
    {
        var (spec, stack) = (service.Spec, service.Stack);
        if (SleepRules.FindObstacle(stack.Spec, spec) is { } obstacle)
        {
            field.RefuseKey($"cannot be used {obstacle}; leave it out");
            return;
        }
        foreach (var name in spec.Sleep.With.Where(name => name == spec.Name || !stack.HasService(name)))
            field.Nearest("with").Refuse($"\"{name}\" is no other service of the stack");
        if (FleetingFiles.FindWarning(stack.Spec, spec) is { } warning)
            field.Warn(warning);
        field.Nearest("ignore").WarnIf(
            spec.Sleep.Ignore.Count > 0 && spec.Http.Count == 0, "has no effect without a route in `x-orc-http`");
        field.WarnIf(
            IsUncalled(stack.Spec, spec),
            "only a connection wakes this service; if it is a worker, add `with: [SERVICE]` to wake both together");
    }

    private static bool IsUncalled(StackSpec stack, ServiceSpec spec) =>
        spec.Http.Count + spec.Ports.Count + spec.Sleep.With.Count == 0
        && !stack.Services.Any(other => other.DependsOn.Any(needed => needed.Service == spec.Name));

    private static void ReadAfter(Field field, SleepSpec sleep) =>
        sleep.AfterMs = ReadTime(field, SleepSpecs.AfterMsMax, "1s to 30d");

    private static long ReadTime(Field field, long mostMs, string accepted)
    {
        var ms = ValueReaders.Duration(field) ?? SleepSpecs.TimeMsMin;
        if (ms < SleepSpecs.TimeMsMin || ms > mostMs)
            field.Expected(accepted);
        return Math.Clamp(ms, SleepSpecs.TimeMsMin, mostMs);
    }

    private static List<string> ReadList(Field field, Func<Field, string?> read)
    {
        List<string> items = [.. field.OneOrMany().Select(read).OfType<string>().Distinct()];
        field.RefuseIf(items.Count > SleepSpecs.ListMax, $"has {items.Count} items; it may have {SleepSpecs.ListMax}");
        return items;
    }

    private static string? ReadPath(Field field)
    {
        var path = field.Text(PathAccepted);
        if (path is null || SleepSpecs.IsPath(path))
            return path;
        field.Expected(PathAccepted);
        return null;
    }
}

using System.Globalization;
using Google.Protobuf.Collections;
using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads deploy.placement, and the x-orc- keys for placement, which may also be at the service.</summary>
internal static class PlacementReader
{
    public static readonly Dictionary<string, Action<Field, ServiceDraft>> OwnKeys = new()
    {
        ["x-orc-affinity"] = (f, s) => ReadServices(f, s, s.Spec.Affinity, needed: true),
        ["x-orc-anti-affinity"] = (f, s) => ReadServices(f, s, s.Spec.AntiAffinity, needed: false),
        ["x-orc-strategy"] = (f, s) => s.Spec.Strategy = f.OneOf("spread", "binpack") == "binpack" ? PlacementStrategy.Binpack : PlacementStrategy.Spread,
        ["x-orc-priority"] = (f, s) => s.Spec.Priority = f.Integer(-PlacementLimits.PriorityMax, PlacementLimits.PriorityMax) ?? 0,
        ["x-orc-preemption"] = (f, s) => s.Spec.Preempts = f.Flag() ?? false,
        ["x-orc-min-available"] = (f, s) => ReadMinAvailable(f, s.Spec),
    };

    private static readonly Keys<ServiceDraft> s_keys = new("placement")
    {
        { "constraints", (f, s) => s.Spec.Constraints.AddRange(f.Items("a list of constraints").Select(ReadConstraint)) },
        { "preferences", (f, s) => ReadPreferences(f, s.Spec) },
        { "max_replicas_per_node", (f, s) => s.Spec.MaxReplicasPerNode = f.Integer(0) ?? 0 },
        OwnKeys,
    };

    private static readonly Keys<ServiceSpec> s_preferenceKeys = new("a preference")
    {
        { "spread", (f, s) => s.Spread.Add(ReadSpread(f)) },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static void Read(Field field, ServiceDraft service) => s_keys.Read(field, service);

    private static void ReadMinAvailable(Field field, ServiceSpec spec)
    {
        const string accepted = "a number of replicas, or a share of them such as 50%";
        if (field.Written(accepted) is not { } text)
            return;
        (spec.MinAvailable, spec.MinAvailablePercent) = (0, text.EndsWith('%'));
        if (int.TryParse(text.AsSpan(0, text.Length - (spec.MinAvailablePercent ? 1 : 0)), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && (!spec.MinAvailablePercent || number <= 100))
            spec.MinAvailable = number;
        else
            field.Expected(accepted);
    }

    private static void ReadPreferences(Field field, ServiceSpec spec)
    {
        foreach (var item in field.Items("a list of preferences such as spread: node.labels.zone"))
            s_preferenceKeys.Read(item, spec);
    }

    private static string ReadSpread(Field field)
    {
        var text = field.Text("a field of the node") ?? "node.id";
        if (!NodeField.IsKnown(text))
            field.Expected(NodeField.Accepted);
        return text;
    }

    private static string ReadConstraint(Field field)
    {
        if (field.Text("a constraint") is not { } text)
            return "";
        var constraint = Constraint.Parse(text);
        if (constraint is null)
            field.Expected(Constraint.Accepted);
        return constraint?.ToString() ?? "";
    }

    /// <summary>
    /// Reads a list of other services of the same file, such as those that must run on the same node. A service runs
    /// only if one of its profiles was requested. If it does not run, it is an error in the list if
    /// <paramref name="needed"/> is true. Otherwise it is ignored.
    /// </summary>
    public static void ReadServices(Field field, ServiceDraft service, RepeatedField<string> names, bool needed)
    {
        foreach (var item in field.Items("a list of services of this file"))
        {
            if (item.Text("the name of a service") is not { } name || names.Contains(name))
                continue;
            names.Add(name);
            service.Stack.Afterwards(() =>
            {
                // None of the profiles of the named service was requested, so it runs on no node. A rule that only
                // avoids this service has no effect and is dropped.
                if (service.Stack.Inactive.Contains(name) && !needed)
                    names.Remove(name);
                else if (service.Stack.Inactive.Contains(name))
                    item.Refuse(
                        $"the service \"{name}\" is left out, because none of its profiles is active; activate one "
                        + "with `--profile`, or remove the name here");
                else if (!service.Stack.HasService(name))
                    item.Refuse($"there is no service \"{name}\" in this file; write one of {string.Join(", ", service.Stack.Spec.Services.Select(s => s.Name))}");
            });
        }
    }
}

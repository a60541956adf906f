using System.Globalization;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Model.Planning;

/// <summary>Finds all errors of a spec. Each is a sentence that names the object, the field and the accepted
/// values.</summary>
public static class StackValidation
{
    /// <summary>Returns the errors. If there are none, the spec can be applied to this state.</summary>
    /// <param name="contents">The secrets of the spec that are not in the state yet.</param>
    public static IReadOnlyList<string> Validate(StackSpec spec, ClusterState state, params Secret[] contents) =>
        Validate(new PutStack { Spec = spec, Secrets = { contents } }, state);

    public static IReadOnlyList<string> Validate(PutStack put, ClusterState state)
    {
        var spec = put.Spec;
        if (SpecRules.Check(spec) is { Count: > 0 } errors)
            return errors;
        if (TemplateCheck.Errors(spec.Services).ToList() is { Count: > 0 } unknown)
            return unknown;
        if (state.FormatLevel < FormatLevel.Eighth && FindNewKey(spec) is { } key)
            return [LevelErrors.TooEarly(key)];
        if (HttpRoutes.OptionErrors(spec).ToList() is { Count: > 0 } options)
            return options;
        if (SharedVolumeRules.Errors(spec, state).Concat(StandbyRules.Errors(spec, state)).ToList() is [_, ..] volumes)
            return volumes;
        var ports = ClusterPorts.Of(state.Cluster);
        var impossible = spec.Services.SelectMany(s => ports.Errors(s).Concat(TooBig(s, state))).ToList();
        return impossible.Count > 0 || RefusalOf(put, state) is not { } refusal
            ? impossible : [refusal.Message];
    }

    private static string? FindNewKey(StackSpec spec) =>
        spec.Preview is { Check.Length: > 0 } ? "check in x-orc-preview" : spec.Services.Select(FindNewKey).Max();

    private static string? FindNewKey(ServiceSpec service) => service switch
    {
        { AutoUpdate.Rehearse: true } => "rehearse in x-orc-update",
        { Container.Log.Discards: true } => "the log driver none",
        { Container.Log.Driver: { Length: > 0 } driver } => $"the log driver {driver}",
        _ when service.Http.Any(route => route.Options?.ErrorPage is not null) => "error_page in x-orc-http",
        { Container.HasUmask: true } => "umask",
        _ when service.HasSharedVolume() => "x-orc-shared on a volume",
        { Container: { } container } when GpuAsks.NeedsEighthLevel(container) => "this way to ask for GPUs",
        { Job.Cron.Overlap: Overlap.Queue } => "a queue of runs",
        _ => service.Networks.Any(network => network.HidesName) ? "use_service_name_alias" : null,
    };

    // Applies the spec to a copy of the state, which is then discarded, to see whether it is refused.
    public static Refusal? RefusalOf(PutStack put, ClusterState state)
    {
        var trial = new Operation { PutStack = new PutStack(put) { ChecksVolumeNames = true } };
        var change = new Change { Operations = { trial } };
        return state.Apply(change, state.Revision + 1, state.Term).Result.Refusal;
    }

    private static IEnumerable<string> TooBig(ServiceSpec service, ClusterState state)
    {
        var asked = service.Reservations ?? new();
        if (Largest(state, d => d.NanoCpus) is { } fastest && asked.NanoCpus > fastest.Description.NanoCpus)
            yield return $"service {service.Name}: reserves {Amount.Cpus(asked.NanoCpus)}, but the largest node ({fastest.Hostname}) has "
                + $"{Amount.Cpus(fastest.Description.NanoCpus)}; reserve less, or add a larger node";
        if (Largest(state, d => d.MemoryBytes) is { } widest && asked.MemoryBytes > widest.Description.MemoryBytes)
            yield return $"service {service.Name}: reserves {Amount.Bytes(asked.MemoryBytes)}, but the largest node ({widest.Hostname}) has "
                + $"{Amount.Bytes(widest.Description.MemoryBytes)}; reserve less, or add a larger node";
        foreach (var (name, amount) in asked.Generic.OrderBy(g => g.Key, StringComparer.Ordinal))
            if (Largest(state, d => Generic(d, name)) is { } richest && amount > Generic(richest.Description, name))
                yield return string.Create(CultureInfo.InvariantCulture, $"service {service.Name}: reserves {amount} {name}, but no node has more than ")
                    + string.Create(CultureInfo.InvariantCulture, $"{Generic(richest.Description, name)}; say what a node has with orcd agent --resource {name}=N");
    }

    private static long Generic(NodeDescription description, string name) => description.GenericResources.TryGetValue(name, out var amount) ? amount : 0;

    private static Node? Largest(ClusterState state, Func<NodeDescription, long> size) => state.Nodes.Values.MaxBy(n => size(n.Description));
}

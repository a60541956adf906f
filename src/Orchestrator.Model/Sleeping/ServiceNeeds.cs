namespace Orchestrator.Model.Sleeping;

/// <summary>Tells which services of one stack must run while another one does.</summary>
internal sealed class ServiceNeeds
{
    private readonly Dictionary<string, ServiceSpec> _specs;
    private readonly ILookup<string, string> _followers;
    private readonly Dictionary<string, HashSet<string>> _found = [];

    public ServiceNeeds(IEnumerable<ServiceSpec> specs)
    {
        _specs = specs.DistinctBy(spec => spec.Name).ToDictionary(spec => spec.Name);
        _followers = _specs.Values.SelectMany(spec => spec.Sleep?.With ?? [], (spec, leader) => (spec.Name, leader))
            .ToLookup(pair => pair.leader, pair => pair.Name);
    }

    /// <summary>Returns the service itself, and all that it needs directly or through others.</summary>
    public IReadOnlySet<string> Of(string name)
    {
        if (_found.TryGetValue(name, out var all))
            return all;
        all = _found[name] = [name];
        var open = new Queue<string>(all);
        while (open.TryDequeue(out var next))
            foreach (var needed in NeededBy(next).Where(all.Add))
                open.Enqueue(needed);
        return all;
    }

    private IEnumerable<string> NeededBy(string name) => !_specs.TryGetValue(name, out var spec) ? []
        : spec.DependsOn.Select(needed => needed.Service).Concat(spec.Affinity).Concat(_followers[name]);
}

namespace Orchestrator.Model.Endpoints;

/// <summary>An entry has one port for all backends. While the versions of a service listen on different ports, the
/// entries lead to those with more ready replicas. The older ones win a tie, because they have proved themselves.
/// </summary>
/// <param name="Spec">The spec whose entries the nodes get.</param>
/// <param name="Others">The spec revisions that get no traffic meanwhile.</param>
internal sealed record LeadingVersion(ServiceSpec Spec, IReadOnlyCollection<ulong> Others)
{
    /// <param name="spec">The spec from which all but the ports come.</param>
    /// <param name="running">The replicas that could get traffic when they are ready.</param>
    public static LeadingVersion Choose(Service service, ServiceSpec spec, List<Replica> running)
    {
        if (spec.Http.Count + spec.Ports.Count == 0 || running.TrueForAll(r => r.SpecRevision == service.SpecRevision))
            return new LeadingVersion(spec, []);
        var sides = (
            from replica in running
            where replica.IsServing()
            group replica by replica.SpecRevision into version
            orderby version.Key
            let translated = EntryPorts.Translate(spec, service.SpecOf(version.First()))
            group (Revision: version.Key, Ready: version.Count(), Spec: translated)
                by string.Join(' ', EntryPorts.AllOf(translated))).ToList();
        if (sides.MaxBy(side => side.Sum(version => version.Ready)) is not { } leading)
            return new LeadingVersion(spec, []);
        var others = sides.Where(side => side != leading).SelectMany(side => side).Select(version => version.Revision);
        return new LeadingVersion(leading.First().Spec, [.. others]);
    }
}

using System.Globalization;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Chooses published ports for which the file gives only a range.</summary>
public static class FreePorts
{
    /// <summary>
    /// Replaces each range of published ports by one of its ports: the one that the service already has, or the first
    /// free one.
    /// </summary>
    /// <returns>A sentence for each port, because users must know on which port the service answers.</returns>
    public static IReadOnlyList<string> Choose(StackSpec spec, ClusterState state)
    {
        var open = spec.Services.SelectMany(s => s.Ports.Select(p => (Service: s, Port: p)))
            .Where(p => p.Port.PublishedLast > 0).ToList();
        if (open.Count == 0)
            return [];
        var cluster = ClusterPorts.Of(state.Cluster);
        var others = state.Services.Values.Where(s => s.Stack != spec.Name).ToLookup(s => s.GivesWayTo(spec.Name));
        var ofPreviews = others[true].SelectMany(s => s.Spec.Ports).Select(p => (p.Published, p.Protocol)).ToHashSet();
        var taken = others[false].SelectMany(s => s.Spec.Ports)
            .Concat(spec.Services.SelectMany(s => s.Ports).Where(p => p.PublishedLast == 0)).ToList();
        var before = state.Stacks.GetValueOrDefault(spec.Name)?.Spec;
        var sentences = new List<string>();
        foreach (var (service, port) in open)
        {
            var known = before?.Services.FirstOrDefault(s => s.Name == service.Name)?.Ports ?? [];
            var (first, count) = (port.Published, port.PublishedLast - port.Published + 1);
            port.PublishedLast = 0;
            var kept = known.Where(k => (k.Target, k.Protocol) == (port.Target, port.Protocol)).Select(k => k.Published)
                .Where(k => k >= first && k < first + count);
            var range = Enumerable.Range(first, Math.Max(0, count));
            var unused = range.Where(number => !ofPreviews.Contains((number, port.Protocol)));
            // If no port is free, the first one stays. The later check for conflicts then names the service that has
            // it.
            port.Published = kept.Concat(unused).Concat(range).Where(IsFree).DefaultIfEmpty(first).First();
            taken.Add(port);
            sentences.Add(string.Create(
                CultureInfo.InvariantCulture, $"service {service.Name}: port {port.Target} is published as {port.Published}"));

            bool IsFree(int published)
            {
                var candidate = port.Clone();
                candidate.Published = published;
                return cluster.UserOf(port.Protocol, published) is null
                    && !taken.Exists(t => Ports.Overlap(t, candidate));
            }
        }
        return sentences;
    }
}

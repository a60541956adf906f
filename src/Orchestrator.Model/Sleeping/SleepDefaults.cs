using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Sleeping;

/// <summary>Lets a whole stack sleep whose file was not written for that.</summary>
public static class SleepDefaults
{
    /// <summary>Gives the settings to each service of the given spec that can sleep and has none of its own. A stack
    /// without routes and published ports stays awake, because nothing would wake it.</summary>
    public static void AddTo(StackSpec stack, SleepSpec settings)
    {
        ForgetMissing(stack);
        var entries = EntriesOf(stack);
        if (entries.Count == 0)
            return;
        var needs = new ServiceNeeds(stack.Services);
        var reached = entries.SelectMany(needs.Of).ToHashSet();
        IEnumerable<string> WakersOf(string name) => !reached.Contains(name) ? entries
            : entries.Where(entry => !entries.Contains(name) && MayShareQueue(needs, entry, name));
        foreach (var service in stack.Services.Where(each => each is { Sleep: null, StaysAwake: false }))
            if (SleepRules.FindObstacle(stack, service) is null)
                service.Sleep = new SleepSpec(settings)
                {
                    // No client may ever call such a service. For example, a worker fetches its jobs by itself.
                    With = { WakersOf(service.Name).Take(SleepSpecs.ListMax) },
                };
    }

    // Only a monitor may depend on a worker, while its jobs come from another service.
    private static bool MayShareQueue(ServiceNeeds needs, string entry, string worker) =>
        !needs.Of(entry).Contains(worker) && needs.Of(entry).Intersect(needs.Of(worker)).Any();

    // A preview may leave out services of its parent.
    private static void ForgetMissing(StackSpec stack)
    {
        foreach (var sleep in stack.Services.Select(service => service.Sleep).OfType<SleepSpec>())
            foreach (var name in sleep.With.Except(stack.Services.Select(service => service.Name)).ToList())
                sleep.With.Remove(name);
    }

    private static List<string> EntriesOf(StackSpec stack)
    {
        var routed = stack.Services.Where(service => service.Http.Count > 0).ToList();
        var entries = routed.Count > 0 ? routed
            : stack.Services.Where(service => service.Ports.Any(port => port.Published > 0));
        return [.. entries.Select(service => service.Name)];
    }
}

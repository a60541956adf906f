using Orchestrator.Model.Specs;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>The rules for the job that cleans the copied data of a preview.</summary>
public static class CleaningJobs
{
    /// <summary>Returns the reason why the named service cannot be that job, or null if it can or none is named.
    /// </summary>
    public static string? FindError(StackSpec stack)
    {
        if (stack.Preview?.Clean is not { Length: > 0 } name)
            return null;
        if (Find(stack) is not { } job)
            return $"the file has no service '{name}'";
        if (!job.IsJob() || job.IsScheduled() || job.Mode == ServiceMode.Global || job.Replicas < 1)
            return $"service {name} must run once and end; give it `restart: \"no\"`, one replica and no schedule";
        return stack.Services.FirstOrDefault(other => other != job && NeedsOf(other).Contains(name)) is { } needy
            ? $"service {needy.Name} needs {name}, which runs only in previews with data; they wait for it anyway"
            : null;
    }

    public static ServiceSpec? Find(StackSpec stack) =>
        stack.Services.FirstOrDefault(service => service.Name == stack.Preview?.Clean);

    /// <summary>Removes the job from a stack that has no copied data, because it would destroy that stack's own.
    /// </summary>
    public static void Drop(StackSpec stack)
    {
        if (Find(stack) is not { } job)
            return;
        var steps = StartSteps.Of(job).ToList();
        foreach (var own in stack.Services.Where(service => service == job || steps.Contains(service.Name)).ToList())
            stack.Services.Remove(own);
        foreach (var service in stack.Services)
        {
            service.Allow?.Services.Remove(job.Name);
            service.AntiAffinity.Remove(job.Name);
        }
    }

    /// <summary>Returns the job and all services without which it cannot run.</summary>
    internal static List<string> WithNeeds(StackSpec stack, string job)
    {
        List<string> names = [job];
        for (var i = 0; i < names.Count; i++)
            if (stack.Services.FirstOrDefault(service => service.Name == names[i]) is { } found)
                names.AddRange([.. NeedsOf(found).Except(names)]);
        return names;
    }

    private static IEnumerable<string> NeedsOf(ServiceSpec service) => service.DependsOn
        .Select(dependency => dependency.Service).Concat(service.Affinity).Concat(SidecarLinks.OwnersOf(service));
}

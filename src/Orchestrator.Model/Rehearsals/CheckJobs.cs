using Orchestrator.Model.PreviewCopies;

namespace Orchestrator.Model.Rehearsals;

/// <summary>The rules for the job that examines the data at the end of a rehearsal.</summary>
public static class CheckJobs
{
    /// <summary>Returns the reason why the named service cannot be that job, or null if it can or none is named.
    /// </summary>
    public static string? FindError(StackSpec stack)
    {
        if (stack.Preview?.Check is not { Length: > 0 } name)
            return null;
        if (stack.Services.FirstOrDefault(service => service.Name == name) is not { } job)
            return $"the file has no service '{name}'";
        if (!job.IsJob() || job.IsScheduled() || job.Mode == ServiceMode.Global || job.Replicas > 1)
            return $"service {name} must run once and end; give it `restart: \"no\"`, one replica and no schedule";
        if (name == stack.Preview.Clean)
            return $"service {name} cleans the data of previews, so it cannot also check rehearsals";
        return stack.Services.Select(service => service.Name)
            .FirstOrDefault(other => other != name && CleaningJobs.WithNeeds(stack, other).Contains(name)) is { } needy
            ? $"service {needy} needs {name}, which runs only at the end of a rehearsal" : null;
    }

    /// <summary>The stack keeps the job for its rehearsals, and runs it only when somebody asks.</summary>
    public static void Rest(StackSpec stack) =>
        stack.Services.FirstOrDefault(service => service.Name == stack.Preview?.Check)?.Replicas = 0;
}

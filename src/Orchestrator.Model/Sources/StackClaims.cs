using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Decides whether a source gets the name of a stack. Anybody who can push chooses the names of directories,
/// so a name with data or permits needs an adoption.</summary>
internal static class StackClaims
{
    /// <summary>Gives the name to the source, unless there is an obstacle.</summary>
    /// <returns>The obstacle, or null.</returns>
    public static string? Claim(Draft draft, GitSource source, GitStack stack)
    {
        if (FindObstacle(draft, source, stack) is { } obstacle)
            return obstacle;
        if (!stack.Owned && FindOther(draft, source, stack.Name)?.Clone() is { } earlier)
        {
            earlier.Stacks.Remove(earlier.FindStack(stack.Name)!);
            draft.Sources = draft.Sources.SetItem(earlier.Name, earlier);
        }
        stack.Owned = true;
        return null;
    }

    private static string? FindObstacle(Draft draft, GitSource source, GitStack stack)
    {
        if (!Names.IsGood(stack.Name))
            return $"the name of a stack must be {Names.Accepted}; rename the directory";
        var owner = new SourceOwner(source.Owner, draft.Accounts, draft.Access, draft.NowMs);
        if (owner.FindObstacle(source.Settings, stack.Name) is { } lack)
            return lack;
        if (FindHeir(draft, source, stack.Name) is { } heir)
            return $"stack {heir.Name} had this name, and keeps its paths and variables; choose another name, or run "
                + $"`orc stack rename {heir.Name} {stack.Name}`";
        if (stack.Owned)
            return null;
        if (FindOther(draft, source, stack.Name) is { } other && !other.FindStack(stack.Name)!.Vanished)
            return $"stack {stack.Name} follows the source {other.Name} already";
        if (source.Settings.Adopted.Contains(stack.Name) || FindTrace(draft, source, stack.Name) is not { } trace)
            return null;
        var command = draft.Sources.ContainsKey(source.Name) ? $"run `orc git set {source.Name} " : "add `";
        return $"{trace}; to let the repository take it over, {command}--adopt {stack.Name}`";
    }

    private static Stack? FindHeir(Draft draft, GitSource source, string name) => draft.Stack(name) is not null ? null
        : source.Stacks.Where(own => own.Owned).Select(own => draft.Stack(own.Name)).OfType<Stack>()
            .FirstOrDefault(other => other.FormerNames.Contains(name) && other.RenamedTo != name);

    private static GitSource? FindOther(Draft draft, GitSource source, string stack) =>
        draft.Sources.Values.FirstOrDefault(other =>
            other.Name != source.Name && other.FindStack(stack)?.Owned == true);

    private static string? FindTrace(Draft draft, GitSource source, string stack)
    {
        if (draft.Stack(stack) is not null)
            return $"stack {stack} exists already";
        if (draft.RenamedStacks.Any(old => old.RenamedTo == stack && source.FindStack(old.Name)?.Owned == true))
            return null;
        if (draft.Volumes.Any(volume => volume.Stack == stack))
            return $"an earlier stack {stack} has left volumes";
        // A user has typed the name of a single stack, and may have prepared its permits.
        return SourceLayout.IsPattern(source.Settings) && draft.Accounts.PolicyOf(stack).Permits.Count > 0
            ? $"stack {stack} has permits" : null;
    }
}

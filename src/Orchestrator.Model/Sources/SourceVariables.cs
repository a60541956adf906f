using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>The rules for the variables that a source keeps outside its repository.</summary>
public static class SourceVariables
{
    public const int MaxCount = 2000, MaxBytes = 256 << 10;
    private const int MaxNameLength = 200;

    /// <summary>Returns the variables that a stack gets. Its own ones override those of the source.</summary>
    public static Dictionary<string, string> Of(IEnumerable<GitVariable> all, string stack) =>
        all.Where(variable => variable.Stack.Length == 0 || variable.Stack == stack)
            .OrderByDescending(variable => variable.Stack.Length).DistinctBy(variable => variable.Name)
            .ToDictionary(variable => variable.Name, variable => variable.Value, StringComparer.Ordinal);

    public static List<GitVariable> After(IEnumerable<GitVariable> known, SetSourceVariablesRequest request)
    {
        var given = request.Values
            .Select(each => new GitVariable { Stack = request.Stack, Name = each.Key, Value = each.Value });
        var kept = known.Where(variable => variable.Stack != request.Stack || !request.Remove.Contains(variable.Name));
        return Sorted(given.Concat(kept));
    }

    /// <summary>No error quotes an invalid name, because people may give a value in its place.</summary>
    public static string? FindError(
        GitSource source, IReadOnlyList<GitVariable> known, SetSourceVariablesRequest request)
    {
        if (request.Values.Count > 0 && request.Stack.Length > 0 && !MayHave(source, request.Stack))
            return $"it has no stack '{GitRuns.Clean(request.Stack, MaxNameLength)}'; "
                + $"`orc git show {source.Name}` lists them";
        if (request.Remove.Count > MaxCount || !request.Values.Keys.Concat(request.Remove).All(IsName))
            return $"the name of a variable must have 1 to {MaxNameLength} letters, digits, '_', '.' or '-'";
        if (request.Values.FirstOrDefault(each => each.Value.Contains('\0')).Key is { } broken)
            return $"the value of {broken} has a NUL character";
        var own = known.Where(variable => variable.Stack == request.Stack).Select(variable => variable.Name);
        if (request.Remove.Except(own).FirstOrDefault() is { } unknown)
            return $"there is no such variable {unknown}; `orc git variables ls {source.Name}` lists them";
        var next = After(known, request);
        return next.Count <= MaxCount && next.Sum(variable => variable.CalculateSize()) <= MaxBytes ? null
            : $"a source may have {MaxCount} variables, with {Amount.Bytes(MaxBytes)} in all";
    }

    /// <summary>Gives the variables of a renamed stack its new name. A default would otherwise take their place.
    /// </summary>
    public static List<GitVariable> FollowRenames(ClusterState state, GitSource source, IEnumerable<GitVariable> all)
    {
        var moved = from variable in all
                    group variable by variable.Stack into ofStack
                    let successor = FindSuccessor(state, source, ofStack.Key)
                    orderby successor is not null
                    from each in ofStack
                    select new GitVariable(each) { Stack = successor ?? each.Stack };
        return Sorted(moved);
    }

    private static string? FindSuccessor(ClusterState state, GitSource source, string stack)
    {
        bool HasDirectory(string name) => source.FindStack(name) is { Vanished: false, Obstacle: "" };
        if (stack.Length == 0 || HasDirectory(stack))
            return null;
        var holder = state.Stacks.GetValueOrDefault(stack)
            ?? state.Stacks.Values.FirstOrDefault(other => other.FormerNames.Contains(stack));
        var name = holder is { RenamedTo.Length: > 0 } && !HasDirectory(holder.Name) ? holder.RenamedTo : holder?.Name;
        return name == stack ? null : name;
    }

    // A stack of a pattern can get its variables before its directory is pushed.
    private static bool MayHave(GitSource source, string stack) => SourceLayout.IsPattern(source.Settings)
        ? Names.IsGood(stack) && stack.StartsWith(source.Settings.Stack, StringComparison.Ordinal)
        : stack == source.Settings.Stack;

    private static bool IsName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || "_.-".Contains(c));

    private static List<GitVariable> Sorted(IEnumerable<GitVariable> variables) =>
    [
        .. variables.DistinctBy(variable => (variable.Stack, variable.Name))
            .OrderBy(variable => $"{variable.Stack} {variable.Name}", StringComparer.Ordinal),
    ];
}

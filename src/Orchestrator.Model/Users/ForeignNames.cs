using System.Text.RegularExpressions;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Takes the names of other stacks out of sentences about conflicts, such as a port that is taken. Only the
/// whole state shows such conflicts, so <see cref="StateView"/> cannot prevent these sentences.</summary>
public sealed partial class ForeignNames(ClusterState state, Rights rights)
{
    private HashSet<string> Hidden => field ??= [.. NamesOf(IsForeign).Except(NamesOf(stack => !IsForeign(stack)))];

    /// <summary>The request, whose words are no secret to its sender. Hiding one would tell that it exists.</summary>
    public string Typed { get; init; } = "";

    public string Hide(string text)
    {
        if (text.Length == 0 || rights.Has(Right.View, Rights.Cluster))
            return text;
        text = OfStack().Replace(text, found => IsForeign(found.Groups[1].Value) ? "another stack" : found.Value);
        text = RenamedStack().Replace(text, found => IsForeign(found.Value) ? "OLD_NAME" : found.Value);
        return Word().Replace(text, found =>
            IsHidden(found.Value) && !Typed.Contains($"\"{found.Value}\"", StringComparison.Ordinal)
                ? "(of another stack)" : found.Value);
    }

    private bool IsForeign(string stack) => stack.Length > 0 && !rights.Has(Right.View, stack);

    // The name of a replica is that of its service with a dot and a number.
    private bool IsHidden(string word) =>
        Hidden.Contains(word) || (word.LastIndexOf('.') is > 0 and var dot && Hidden.Contains(word[..dot]));

    private IEnumerable<string> NamesOf(Func<string, bool> isMeant) =>
    [
        .. state.Services.Values.Where(s => isMeant(s.Stack)).SelectMany(NamesOf),
        .. state.Networks.Values.Where(n => isMeant(n.Stack)).Select(n => n.Id),
        .. state.Volumes.Values.Where(v => isMeant(v.Stack)).Select(v => v.Name),
    ];

    private static IEnumerable<string> NamesOf(Service service) => service.History.Select(v => v.Spec)
        .Append(service.Spec).SelectMany(spec => spec.Http).Select(route => route.Host + route.Path).Append(service.Id);

    [GeneratedRegex(@"(?:(?:service|network|volume) \S+|an earlier volume) of stack ([\w-]+(?:\.[a-z0-9-]+)?)")]
    private static partial Regex OfStack();

    [GeneratedRegex(@"(?<=orc stack rename )[\w.-]+")]
    private static partial Regex RenamedStack();

    [GeneratedRegex(@"[^\s,;:'""()]*[^\s,;:'""().]")]
    private static partial Regex Word();
}

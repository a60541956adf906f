using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Validation;

namespace Orchestrator.Model.Upgrading;

/// <summary>
/// Finds the changes of this release that concern a cluster which still runs an earlier release. The new program runs
/// this before it is installed, because the old program does not know the new rules.
/// </summary>
public static class ReleaseReview
{
    private const int ErrorsMost = 3;

    /// <summary>Returns the changes as sentences for users, without line breaks.</summary>
    public static IEnumerable<string> Of(ReleaseQuestion question)
    {
        if (question.FormatLevel < FormatLevel.Newest)
            yield return "after the upgrade of the last server, the cluster uses new features, and its servers cannot "
                + "return to the present release";
        foreach (var stack in question.Stacks)
            if (ErrorsOf(stack) is { Count: > 0 } errors)
                yield return $"stack {stack.Name} runs on, but the new release refuses it at the next 'orc apply': "
                    + string.Join("; ", errors.Take(ErrorsMost)).ReplaceLineEndings(" ");
        if (ListNewOverlaps(question) is [_, ..] services)
            yield return "from their next apply on, these services start a new replica before the old one stops, "
                + $"unless their file has an order: {string.Join(", ", services)}; {DefaultKeys.AdviceForSoleProgram}";
    }

    // A preview gets its keys from the file of its parent.
    private static List<string> ListNewOverlaps(ReleaseQuestion question) =>
    [
        .. from stack in question.Stacks
           where !PreviewNames.IsPreview(stack.Name)
           from service in RecommendedDefaults.FindNewOverlaps(stack)
           select ServiceIds.Of(stack.Name, service.Name),
    ];

    private static IReadOnlyList<string> ErrorsOf(StackSpec stack) =>
        DefaultKeys.FindSetError(stack.Defaults) is { } error
            ? [$"{DefaultKeys.Key}: {error}", .. BrokenRulesOf(stack)] : BrokenRulesOf(stack);

    private static IReadOnlyList<string> BrokenRulesOf(StackSpec stack) =>
        SpecRules.Check(stack) is { Count: > 0 } errors ? errors : [.. TemplateCheck.Errors(stack.Services)];
}

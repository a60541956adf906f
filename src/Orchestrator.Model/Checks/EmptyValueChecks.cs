using Orchestrator.Model.Findings;
using Orchestrator.Model.Secrets;

namespace Orchestrator.Model.Checks;

/// <summary>Finds values that are empty although their variables are set. A shell passes the output of a failed command
/// on in this way. <see cref="ValueChecks"/> has the variables that are not set.</summary>
internal sealed class EmptyValueChecks(StackChange stack, ChangeFacts facts)
{
    private const string Remedy = "check the command or the file that gives this value";
    private const long WeekMs = 7L * 24 * 60 * 60 * 1000;

    public IEnumerable<ChangeFinding> Find() => stack.Put is null || stack.IsReturn ? [] :
    [
        .. stack.Services.SelectMany(FindValues),
        .. from secret in facts.EmptyContents
           where secret.Kind != SecretKind.Secret || !facts.EmptiedSecrets.Contains(secret.Name)
           select Ask(stack.Name, secret),
    ];

    // Some values are meant to be empty, so the question ends after a while.
    public static Finding? FindOpen(Stack stack, Service? service, OpenQuestion question, long nowMs)
    {
        if (question.Kind != FindingKind.EmptyValue.Name || nowMs - question.AtMs >= WeekMs)
            return null;
        var isTrue = service is null ? stack.Spec.Secrets.Any(secret => Ask(stack.Name, secret).Id == question.Id)
            : IsStillShort(service, question.Subject);
        return !isTrue ? null : new Finding
        {
            Problem = service is null ? $"{question.Subject} of stack {stack.Name} is empty"
                : $"{question.Subject} of {service.Id} has lost its value, or a part of it",
            Remedy = $"{Remedy}, and apply again",
        };
    }

    private static ChangeFinding Ask(string stack, SecretSpec secret)
    {
        var name = $"{SecretRules.Name(secret.Kind)} {secret.Name}";
        return new ChangeFinding(FindingKind.EmptyValue, name, $"{name} would be empty", Remedy) { Stack = stack }
            .Identify(secret.Version);
    }

    private static bool IsStillShort(Service service, string field)
    {
        ServiceValue? ValueIn(ServiceSpec spec) => ServiceValue.Of(spec).FirstOrDefault(value => value.Field == field);
        if (ValueIn(service.Spec) is not { } now)
            return false;
        var earlier = service.History.Select(version => ValueIn(version.Spec)).LastOrDefault(old => old != now);
        return now.Text.Length == 0 || now.IsRestOf(earlier?.Text ?? "");
    }

    private IEnumerable<ChangeFinding> FindValues(ServiceChange service) =>
        from old in ServiceValue.Of(service.Before?.Spec)
        join next in ServiceValue.Of(service.After) on old.Field equals next.Field
        where next.IsRestOf(old.Text) && !facts.Unset.Any(unset => next.Has(unset) || MayHaveComeFrom(next, unset))
        let problem = Describe(next, $"{next.Field} of service {service.After.Name}")
        where problem is not null
        select stack.Create(FindingKind.EmptyValue, service.After.Name, next.Field, problem, Remedy).Identify("empty");

    private string? Describe(ServiceValue next, string subject)
    {
        if (facts.Empty.FirstOrDefault(each => next.Has(each) || MayHaveComeFrom(next, each)) is { } empty)
            return $"{ShortText.Line(empty.Place, 200)}: {subject} would lose its value, or a part of it, because the "
                + $"variable {ShortText.Line(empty.Name, 100)} is empty";
        // Docker's clients expand the variables themselves, so nothing tells an empty one from a written value.
        return next is { Key: "environment", Text: "" } && stack.Put!.Parts.Count > 0
            ? $"{subject} would become empty" : null;
    }

    // A line of .env can pass a variable on under another name, and then only the text leads to its place.
    private static bool MayHaveComeFrom(ServiceValue value, UnsetVariable variable) => !variable.Field.Contains('.')
        && (variable.Text.Length > 0) == (value.Text.Length > 0)
        && value.Text.Contains(variable.Text, StringComparison.Ordinal);
}

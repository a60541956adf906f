using Orchestrator.Model.Findings;

namespace Orchestrator.Model.Checks;

/// <summary>Finds values that would become empty because a variable is not set, and those that would be cipher text.
/// No sentence contains a value, because it may be a password.</summary>
internal sealed class ValueChecks(StackChange stack, ChangeFacts facts)
{
    private const string Decrypt = "decrypt the file with sops first, or let its Git source deploy the change";
    private const string UsualFile = ".env";

    private Stack? Known => stack.State.Stacks.GetValueOrDefault(stack.Name);

    public IEnumerable<ChangeFinding> Find() => stack.Put is null || stack.IsReturn ? [] :
    [
        .. stack.Services.SelectMany(Emptied), .. EmptiedContents(stack.Put.Spec),
        .. facts.EmptiedSecrets.Select(EmptySecret),
        .. stack.Services.SelectMany(Ciphered), .. facts.CipherTexts.Select(subject => Cipher("", subject, subject)),
    ];

    private IEnumerable<ChangeFinding> Emptied(ServiceChange service)
    {
        var now = ServiceValue.Of(service.After).ToDictionary(value => value.Field);
        return from old in facts.Unset.Count > 0 ? ServiceValue.Of(service.Before?.Spec) : []
               let next = now.GetValueOrDefault(old.Field) ?? old with { Text = "" }
               where next.IsRestOf(old.Text)
               from unset in facts.Unset.Where(each => next.Has(each) || MayHaveComeFrom(next, each))
                   .OrderByDescending(IsLost).Take(1)
               select Unset(service.After.Name, $"{old.Field} of service {service.After.Name}", unset, IsLost(unset));
    }

    // People use a variable as a switch. But it is lost by accident if its file is missing, as in a fresh clone. A run
    // of a Git source lacks the environment of the last apply in the same way.
    private bool IsLost(UnsetVariable unset)
    {
        var origin = Known?.Project?.Origins.GetValueOrDefault(unset.Name) ?? UsualFile;
        var isGone = origin.Length == 0 ? stack.Put?.Origin is not null : !facts.VariableFiles.Contains(origin);
        return isGone && !unset.IsOnlyName;
    }

    // A line of .env can pass a variable on under another name, and then only the text leads to its place.
    private bool MayHaveComeFrom(ServiceValue value, UnsetVariable unset) => !unset.Field.Contains('.')
        && value.Text.Contains(unset.Text, StringComparison.Ordinal)
        && Known?.Project?.Unset.Contains(unset.Name) != true;

    // Contents are encrypted, so only the record tells that the variable had a value.
    private IEnumerable<ChangeFinding> EmptiedContents(StackSpec spec) =>
        from unset in facts.Unset
        where Known?.Project?.Unset.Contains(unset.Name) == false
        from old in Known!.Spec.Secrets
        let kind = old.Kind == SecretKind.Config ? "config" : "secret"
        where unset.Field == $"{kind}s.{old.Name}.content"
            && spec.Secrets.Any(next => (next.Kind, next.Name) == (old.Kind, old.Name) && next.Version != old.Version)
        select Unset("", $"{kind} {old.Name}", unset, old.Kind != SecretKind.Config || IsLost(unset));

    private IEnumerable<ChangeFinding> Ciphered(ServiceChange service) => ServiceValue.Of(service.After)
        .Where(value => CipherText.IsIn(value.Text)).Except(ServiceValue.Of(service.Before?.Spec))
        .OrderBy(value => value.Field, StringComparer.Ordinal).Take(1)
        .Select(value => Cipher(service.After.Name, value.Field, $"{value.Field} of service {service.After.Name}"));

    private ChangeFinding Unset(string service, string subject, UnsetVariable unset, bool isLost) => stack.Create(
        isLost ? FindingKind.LostValue : FindingKind.UnsetVariable, service, ShortText.Line(unset.Name, 100),
        $"{ShortText.Line(unset.Place, 200)}: {subject} would lose its value, or a part of it, because the variable "
        + $"{ShortText.Line(unset.Name, 100)} is not set",
        "set the variable, for example in .env").Identify(subject);

    // CI services pass an undefined secret on as an empty text.
    private ChangeFinding EmptySecret(string name) => stack.Create(
        FindingKind.LostValue, "", name, $"secret {name} would become empty",
        "give its variable or its file a value").Identify("empty");

    private ChangeFinding Cipher(string service, string data, string subject) => stack.Create(
        FindingKind.CipherText, service, data, $"{subject} would be text that SOPS has encrypted", Decrypt)
        .Identify("");
}

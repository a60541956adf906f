using Orchestrator.Model.Findings;
using Orchestrator.Model.Secrets;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the contents and values that would be empty or cipher text. <see cref="GapChecks"/> has those whose
/// variables are known. No sentence contains a value, because it may be a password.</summary>
internal sealed class ValueChecks(StackChange stack, ChangeFacts facts)
{
    private const string Decrypt = "decrypt the file with sops first, or let its Git source deploy the change";
    private const string Fill = "give its variable or its file a value";

    public IEnumerable<ChangeFinding> Find() => stack.Put is null || stack.IsReturn ? [] :
    [
        .. facts.EmptyContents.Select(EmptyContent), .. stack.Services.SelectMany(Emptied),
        .. stack.Services.SelectMany(Ciphered), .. facts.CipherTexts.Select(subject => Cipher("", subject, subject)),
    ];

    // Docker's clients expand the variables themselves, so nothing tells an empty one from a written value.
    private IEnumerable<ChangeFinding> Emptied(ServiceChange service) =>
        from old in ServiceValue.Of(stack.Put!.Parts.Count > 0 ? service.Before?.Spec : null)
        where old is { Key: "environment", Text.Length: > 0 }
            && service.After.Container.Environment.GetValueOrDefault(old.Name) is ""
        select stack.Create(
            FindingKind.LostValue, service.After.Name, old.Field,
            $"{old.Field} of service {service.After.Name} would become empty", "give it a value, or remove it")
            .Identify("empty");

    private IEnumerable<ChangeFinding> Ciphered(ServiceChange service) => ServiceValue.Of(service.After)
        .Where(value => CipherText.IsIn(value.Text)).Except(ServiceValue.Of(service.Before?.Spec))
        .OrderBy(value => value.Field, StringComparer.Ordinal).Take(1)
        .Select(value => Cipher(service.After.Name, value.Field, $"{value.Field} of service {service.After.Name}"));

    // CI services pass an undefined secret on as an empty text.
    private ChangeFinding EmptyContent(SecretSpec secret) => stack.Create(
        FindingKind.LostValue, "", secret.Name, $"{SecretRules.Name(secret.Kind)} {secret.Name} would be empty", Fill)
        .Identify(secret.Kind == SecretKind.Config ? "empty config" : "empty");

    private ChangeFinding Cipher(string service, string data, string subject) => stack.Create(
        FindingKind.CipherText, service, data, $"{subject} would be text that SOPS has encrypted", Decrypt)
        .Identify("");
}

using Orchestrator.Model.Findings;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds generated secrets that existing data may not know. A database reads its password only at its first
/// start.</summary>
internal static class PasswordChecks
{
    private const string Remedy = "set the new password in the database, too";

    public static IEnumerable<ChangeFinding> Of(StackChange stack, ClusterState after) =>
        from secret in stack.Put?.Spec.Secrets ?? []
        where secret.Kind == SecretKind.Secret
        let problem = FindChange(stack, secret) ?? FindStranger(stack, after, secret)
        where problem is not null
        select stack.Put!.RotatedSecret == secret.Name || !stack.Staying.Any(service => HasData(stack, service))
            ? stack.Create(FindingKind.Values, "", secret.Name, problem, Remedy)
            : stack.Create(FindingKind.OtherPassword, "", secret.Name, problem, Remedy).Identify("password");

    private static string? FindChange(StackChange stack, SecretSpec secret)
    {
        var present = stack.State.Stacks.GetValueOrDefault(stack.Name)?.Spec.Secrets
            .FirstOrDefault(known => (known.Kind, known.Name) == (secret.Kind, secret.Name));
        var lasting = LastingSecrets.Find(stack.State.Secrets.Values, stack.Name, secret.Name);
        var isCovered = lasting is { Generated: true } || stack.Put!.RotatedSecret == secret.Name;
        return isCovered && (present?.Version ?? lasting?.Version) != secret.Version && !IsRenamed(stack)
            ? $"secret {secret.Name} gets another value, but a database keeps its old password" : null;
    }

    private static string? FindStranger(StackChange stack, ClusterState after, SecretSpec secret)
    {
        if (!secret.Generate || IsRenamed(stack) || stack.State.Secrets.ContainsKey(secret.Version)
            || after.Secrets.GetValueOrDefault(secret.Version) is not { Generated: true })
            return null;
        return stack.Staying.Where(service => service.Container.Secrets.Any(mount => mount.Version == secret.Version))
            .Where(service => DatabaseFiles.MayBeServer(service) && HasData(stack, service))
            .Select(service => $"secret {secret.Name} gets a new value, but the data of service {service.Name} keeps "
                + "its old password").FirstOrDefault();
    }

    // A renamed stack has the same contents under other versions.
    private static bool IsRenamed(StackChange stack) => !stack.State.Stacks.ContainsKey(stack.Name)
        && StackRenames.FindFormer(stack.State.Stacks.Values, stack.Name) is not null;

    private static bool HasData(StackChange stack, ServiceSpec service) => VolumeNames.Tying(stack.Name, service, 1)
        .Any(name => stack.State.Volumes.GetValueOrDefault(name)?.Copies.Any(copy => copy.Filled) == true);
}

using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Control.Secrets;

/// <summary>Checks the contents that the secrets of a sealed spec will have.</summary>
/// <param name="sealedNow">The contents that the state lacks.</param>
internal sealed class SecretContents(
    StackSpec spec, IReadOnlyList<Secret> sealedNow, ClusterState state, Func<DataKey> key)
{
    private IEnumerable<SecretSpec> Present => state.Stacks.GetValueOrDefault(spec.Name)?.Spec.Secrets ?? [];

    public static bool IsBlank(ReadOnlySpan<byte> content) => content.TrimEnd("\r\n"u8).IsEmpty;

    /// <summary>Returns an error for each variable that no program could get.</summary>
    public List<string> FindVariableErrors() =>
    [
        .. from service in spec.Services
           from name in service.Container.SecretEnvironment.Keys
           let value = SecretEnvironment.Fill(service.Container, name, mount => Open(mount.Version) ?? [], _ => "")
           let error = SecretEnvironment.FindValueError(name, value)
           where error is not null
           select $"service {service.Name}: {SecretEnvironment.Key}.{name}: {error}",
    ];

    /// <summary>Returns the names of the stack's own secrets that lose their contents.</summary>
    public List<string> FindEmptied() =>
    [
        .. from old in Present
           join next in spec.Secrets on (old.Kind, old.Name) equals (next.Kind, next.Name)
           where next is { Kind: SecretKind.Secret, ExternalName: "" } && next.Version != old.Version
           where Open(next.Version) is [] or [(byte)'\n'] && Open(old.Version) is { Length: > 1 }
           select next.Name,
    ];

    /// <summary>Returns the secrets that are new and empty, and all secrets and configs that lose their contents.
    /// </summary>
    public List<SecretSpec> FindEmpty() =>
    [
        .. from next in spec.Secrets
           let old = Present.FirstOrDefault(known => (known.Kind, known.Name) == (next.Kind, next.Name))
           where next.Version != old?.Version && Open(next.Version) is { } content && IsBlank(content)
           where Open(old?.Version ?? "") is { } earlier ? !IsBlank(earlier) : next.Kind == SecretKind.Secret
           select next,
    ];

    private byte[]? Open(string version) =>
        (sealedNow.FirstOrDefault(made => made.Version == version) ?? state.Secrets.GetValueOrDefault(version))
            is { } stored ? key().Open(stored) : null;
}

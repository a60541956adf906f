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

    /// <summary>Returns an error for each variable or template that no node could fill in.</summary>
    public List<string> FindTemplateErrors()
    {
        var trial = new TemplateTrial(Open, spec.Secrets.Where(IsTemplate).Select(each => each.Version).ToHashSet());
        return [.. spec.Services.SelectMany(trial.FindErrors, (service, error) => $"service {service.Name}: {error}")];
    }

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

    private bool IsTemplate(SecretSpec secret) => Find(secret.Version)?.Template == true;

    private byte[]? Open(string version) => Find(version) is { } stored ? key().Open(stored) : null;

    private Secret? Find(string version) =>
        sealedNow.FirstOrDefault(made => made.Version == version) ?? state.Secrets.GetValueOrDefault(version);
}

using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Finds the files of an apply that would be cipher text in place of their plain content. A new file may be
/// meant for a program that decrypts it, unless the stack's source would have done so.</summary>
internal sealed class CipherFiles(ClusterState state, string stack, Caller caller, Func<DataKey> key)
{
    private bool IsOpenedBySource =>
        caller.Login?.Run is null && FollowedStacks.FindSource(state, stack)?.UsesSops == true;

    public List<string> Find(StackSpec sent, ProjectOffer? offer) =>
    [
        .. from secret in sent.Secrets
           where CipherText.IsIn(secret.Content.Span) && (WasPlain(secret) ?? IsOpenedBySource)
           select $"{SecretRules.Name(secret.Kind)} {secret.Name}",
        .. from path in offer?.Paths ?? []
           where path.HasCipherText && IsOpenedBySource
           select $"a file in {path.Path}",
    ];

    private bool? WasPlain(SecretSpec secret)
    {
        var version = state.Stacks.GetValueOrDefault(stack)?.Spec.Secrets
            .FirstOrDefault(known => (known.Kind, known.Name) == (secret.Kind, secret.Name))?.Version;
        return state.Secrets.GetValueOrDefault(version ?? "") is { } stored && key().Open(stored) is { } content
            ? !CipherText.IsIn(content) : null;
    }
}

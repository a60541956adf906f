using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Secrets;

/// <summary>Gives the secrets with <c>x-orc-generate</c> their contents. A generated value comes first, then one that
/// the user sends, then the one that the stack has. Only without all of these is a value made.</summary>
internal sealed class GeneratedSecrets(ClusterState state, string stack, Func<DataKey> key)
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private const int Length = 32;

    private readonly HashSet<string> _generated = [];
    private readonly List<string> _notes = [];

    public IReadOnlyList<string> Notes => _notes;

    /// <summary>Returns a value that needs no quotes in a URL, a shell or YAML. It has three kinds of characters,
    /// because some databases demand that.</summary>
    public static ByteString CreateValue()
    {
        while (true)
            if (RandomNumberGenerator.GetString(Alphabet, Length) is var value && char.IsAsciiLetter(value[0])
                && value.Any(char.IsAsciiLetterUpper) && value.Any(char.IsAsciiLetterLower)
                && value.Any(char.IsAsciiDigit))
                return ByteString.CopyFromUtf8(value);
    }

    /// <param name="isKept">Tells the secrets that have their stored version already.</param>
    public void Fill(StackSpec spec, Func<SecretSpec, bool> isKept)
    {
        foreach (var secret in spec.Secrets.Where(each => each is { Generate: true, ExternalName: "" }))
            secret.Content = isKept(secret) ? secret.Content : ChooseContent(secret, FindStored(secret.Name));
    }

    /// <summary>Records in the newly encrypted contents which ones the cluster has made.</summary>
    public void Mark(IEnumerable<Secret> contents)
    {
        foreach (var secret in contents.Where(each => each.Kind == SecretKind.Secret))
            secret.Generated = _generated.Contains(secret.Name);
    }

    private ByteString ChooseContent(SecretSpec secret, Secret? stored)
    {
        var (given, known) = (secret.Content, stored is null ? ByteString.Empty : Open(stored));
        if (IsBlank(known) && IsBlank(given))
        {
            _generated.Add(secret.Name);
            return CreateValue();
        }
        if (stored is { Generated: true })
        {
            _generated.Add(secret.Name);
            if (!IsBlank(given) && given != known)
                _notes.Add($"secret {secret.Name} keeps its generated value, and ignores that of its variable");
            return known;
        }
        if (IsBlank(known))
            _notes.Add($"secret {secret.Name} gets the value of its variable, so the cluster generates none");
        return IsBlank(given) ? known : given;
    }

    // A secret that gets the key later keeps its content, because a database may have that as its password.
    private Secret? FindStored(string name)
    {
        var owner = state.Stacks.GetValueOrDefault(stack) ?? StackRenames.FindFormer(state.Stacks.Values, stack);
        var present = owner?.Spec.Secrets.FirstOrDefault(each => each.Kind == SecretKind.Secret && each.Name == name);
        var lasting = LastingSecrets.Find(state.Secrets.Values, owner?.Name ?? stack, name);
        return lasting is { Generated: true } ? lasting
            : (present is { ExternalName: "" } ? state.Secrets.GetValueOrDefault(present.Version) : null) ?? lasting;
    }

    private ByteString Open(Secret stored) => ByteString.CopyFrom(key().Open(stored) ?? throw Refusals.Precondition(
        $"secret {stored.Name} cannot be read, because it was encrypted with a key that this server does not have"));

    private static bool IsBlank(ByteString content) => SecretContents.IsBlank(content.Span);
}

using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Previews;

/// <summary>Keeps the secrets of production out of a preview's containers, and makes the password of its routes.
/// </summary>
/// <param name="isTrusted">False if the preview gets no secret of its parent, whatever the owner shares.</param>
internal sealed class PreviewSecrets(ClusterState state, string stack, bool isTrusted, Func<DataKey> key)
{
    private const string User = PreviewRoutes.User, RandomLabel = "orc.preview.random";
    private const string Letters = "abcdefghijkmnpqrstuvwxyz23456789", Comment = "# ";
    private const int RandomLength = 32, PasswordLength = 24;

    private readonly string _parent = PreviewNames.RootOf(stack);
    private readonly List<string> _shared = [];

    /// <summary>The volumes that the preview has or gets as copies of its parent's.</summary>
    public IReadOnlyList<PreviewVolume> Copies { get; init; } = [];

    /// <summary>The names in <see cref="Shared"/> that open the copied data, and so need no permit of their own.
    /// </summary>
    public List<string> OfData { get; } = [];

    private bool HasData => Copies.Count > 0;

    /// <summary>The names of the secrets to which <see cref="Fill"/> has given the parent's content.</summary>
    public IReadOnlyList<string> Shared => _shared;

    // Earlier versions count, too, because a service of the parent may return to them.
    private List<byte[]> OfParent => field ??=
    [
        .. state.Secrets.Values.Where(secret => secret.Kind == SecretKind.Secret && secret.Stack == _parent)
            .Select(secret => key().Open(secret)).OfType<byte[]>(),
        .. (state.Stacks.GetValueOrDefault(_parent)?.Spec.Secrets ?? [])
            .Where(secret => secret is { Kind: SecretKind.Secret, ExternalName.Length: > 0 }).Select(Open)
            .OfType<byte[]>(),
    ];

    /// <summary>Gives the secrets of the spec their contents.</summary>
    /// <param name="isKept">Tells the secrets that have their stored version already.</param>
    /// <returns>The warnings.</returns>
    public IReadOnlyList<string> Fill(StackSpec spec, Func<SecretSpec, bool> isKept)
    {
        var replaced = new List<string>();
        foreach (var secret in spec.Secrets.Where(s => s.Kind == SecretKind.Secret && !isKept(s)).ToList())
            if (secret.Name == PreviewRoutes.Secret)
                Set(secret, Open(Find(stack, secret.Name)) ?? CreateUsers());
            else if (secret.Generate)
                FillGenerated(spec, secret);
            else if (KeepsRandom(spec, secret))
                Replace(spec, secret);
            else if (PreviewRules.IsMounted(spec, secret) && !TryShare(secret) && IsOfProduction(secret))
                replaced.Add(Replace(spec, secret));
        return replaced.ConvertAll(name => $"secret {name}: the preview gets a random value in place of that of "
            + $"production; send another one, or share it with `orc stack allow {_parent} {PermitsFor(name)}`");
    }

    /// <summary>Returns null if the preview has no routes.</summary>
    public PreviewLogin? FindLogin() => Open(Find(stack, PreviewRoutes.Secret)) is not { } users ? null
        : new PreviewLogin { User = User, Password = Encoding.UTF8.GetString(users, Comment.Length, PasswordLength) };

    /// <summary>Gives the routes of a preview whose other secrets have their versions a new password.</summary>
    /// <returns>The secret with that password, if the preview has routes.</returns>
    public static IEnumerable<Secret> SealLogin(StackSpec spec, DataKey key)
    {
        if (spec.Secrets.FirstOrDefault(secret => secret.Name == PreviewRoutes.Secret) is not { } users)
            return [];
        var made = key.Seal(SecretKind.Secret, spec.Name, users.Name, CreateUsers(), false);
        users.Version = made.Version;
        foreach (var route in spec.Services.SelectMany(service => service.Http))
            route.Options.BasicAuth.Users.Version = made.Version;
        return [made];
    }

    // Nodes skip the comment, from which the servers read the password.
    private static byte[] CreateUsers()
    {
        var password = RandomNumberGenerator.GetString(Letters, PasswordLength);
        return Encoding.UTF8.GetBytes($"{Comment}{password}\n{User}:{Passwords.UserTable.Hash(password)}\n");
    }

    private static void Set(SecretSpec secret, byte[] content) =>
        (secret.Content, secret.ExternalName, secret.Version) = (ByteString.CopyFrom(content), "", "");

    private string PermitsFor(string name) => string.Join(' ', NeedsToShare(name).Select(need => need.Permit));

    // The stack's own owner may share its secrets, but he may have no right to read one of the cluster.
    private IEnumerable<Need> NeedsToShare(string name)
    {
        yield return new Need("", DataPermits.SecretKind, name);
        if (Find(_parent, name) is { ExternalName.Length: > 0 } external)
            yield return new Need("", "secret", external.ExternalName);
    }

    private bool IsShared(string name) => isTrusted && (OfData.Contains(name)
        || NeedsToShare(name).All(need => Permits.Allow(state.Accounts.PolicyOf(_parent).Permits, need)));

    private void FillGenerated(StackSpec spec, SecretSpec secret)
    {
        if (OpensCopy(secret.Name))
            OfData.Add(secret.Name);
        if (!KeepsRandom(spec, secret) && TryShare(secret))
            return;
        var known = Find(stack, secret.Name) is { } own && !IsFromParent(own) ? Open(own) : null;
        Set(secret, known ?? GeneratedSecrets.CreateValue().ToByteArray());
        secret.Labels[RandomLabel] = "true";
    }

    private bool IsFromParent(SecretSpec own) =>
        state.Stacks[stack].PreviewData?.SharedSecrets.ContainsKey(own.Version) == true;

    // Only the parent's spec decides, because a preview could give any secret to its database.
    private bool OpensCopy(string name) => Find(_parent, name) is { Generate: true } && Copies
        .Select(copy => state.Services.GetValueOrDefault(copy.SourceServiceId)).OfType<Service>()
        .Any(owner => owner.Spec.Container.Secrets.Any(used => (used.Kind, used.Source) == (SecretKind.Secret, name)));

    // A database that has begun empty knows only the random password, also after the parent's has been shared.
    private bool KeepsRandom(StackSpec spec, SecretSpec secret) => !HasData && IsShared(secret.Name)
        && Find(stack, secret.Name)?.Labels.ContainsKey(RandomLabel) == true
        && spec.Services.Where(DatabaseFiles.MayBeServer)
            .Any(service => service.Container.Secrets.Any(mount => mount.Source == secret.Name));

    private bool TryShare(SecretSpec secret)
    {
        if (!IsShared(secret.Name) || (FindWithCopy(secret.Name) ?? Find(_parent, secret.Name)) is not { } shared
            || Open(shared) is not { } content)
            return false;
        Set(secret, content);
        secret.Template = state.Secrets[shared.Version].Template;
        secret.Labels.Remove(RandomLabel);
        _shared.Add(secret.Name);
        return true;
    }

    // A copied database keeps its password when the parent changes its own.
    private SecretSpec? FindWithCopy(string name) =>
        HasData && state.Stacks.GetValueOrDefault(stack)?.PreviewData is { } data && !data.AwaitsCopy()
        && Find(stack, name) is { } own && data.SharedSecrets.ContainsKey(own.Version) ? own : null;

    private bool IsOfProduction(SecretSpec secret) => secret.ExternalName.Length > 0
        || (!secret.Content.IsEmpty && OfParent.Exists(content => IsSame(secret.Content.Span, content)));

    // Editors add a line break, which most programs ignore in a password.
    private static bool IsSame(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        one.TrimEnd("\r\n"u8).SequenceEqual(other.TrimEnd("\r\n"u8));

    // The value must stay, because a database keeps the password with which it began.
    private string Replace(StackSpec spec, SecretSpec secret)
    {
        if (spec.Services.SelectMany(service => service.Http).Any(route => route.Certificate == secret.Name))
            throw Refusals.Invalid($"secret {secret.Name}: a container of a preview cannot get the key of a route; "
                + "write `x-orc-preview: {tls: auto}`, or give the container another secret");
        var known = Find(stack, secret.Name) is { } found && found.Labels.ContainsKey(RandomLabel) ? Open(found) : null;
        Set(secret, known ?? Encoding.UTF8.GetBytes(RandomNumberGenerator.GetString(Letters, RandomLength)));
        (secret.Template, secret.Labels[RandomLabel]) = (false, "true");
        return secret.Name;
    }

    private SecretSpec? Find(string owner, string name) => state.Stacks.GetValueOrDefault(owner)?.Spec.Secrets
        .FirstOrDefault(secret => secret.Kind == SecretKind.Secret && secret.Name == name);

    private byte[]? Open(SecretSpec? secret) =>
        state.Secrets.GetValueOrDefault(secret?.Version ?? "") is { } stored ? key().Open(stored) : null;
}

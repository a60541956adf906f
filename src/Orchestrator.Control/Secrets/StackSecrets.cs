using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// Takes the contents of secrets out of a stack's spec, and puts their versions there instead. So the spec can be shown
/// and saved without revealing a secret.
/// </summary>
internal static class StackSecrets
{
    /// <param name="isPart">The spec is only a part of its stack. Then a secret that has a version keeps it, and unused
    /// contents are stored, because their services may follow.</param>
    /// <param name="isKept">Tells the secrets that have their stored version already.</param>
    /// <returns>The encrypted secrets that are not yet in the state.</returns>
    /// <exception cref="Grpc.Core.RpcException">An external secret does not exist in the cluster.</exception>
    public static IReadOnlyList<Secret> Seal(
        StackSpec spec, ClusterState state, Func<DataKey> key, bool namesOthers = true, bool isPart = false,
        Func<SecretSpec, bool>? isKept = null)
    {
        var contents = new List<Secret>();
        var routes = spec.Services.SelectMany(s => s.Http).Where(r => r.Certificate.Length > 0).ToList();
        var ofOptions = spec.Services.SelectMany(s => s.Http).SelectMany(r => r.OptionSecrets()).ToList();
        var used = spec.Services.SelectMany(s => s.Container.Secrets).Select(m => (m.Kind, m.Source))
            .Concat(ofOptions.Select(RouteFacts.Key))
            .Concat(routes.Select(r => (SecretKind.Secret, r.Certificate))).ToHashSet();
        foreach (var secret in spec.Secrets)
        {
            if (isKept?.Invoke(secret) == true)
            {
                secret.Content = ByteString.Empty;
                continue;
            }
            if (secret.ExternalName.Length > 0)
                secret.Version = Existing(secret, state, namesOthers).Version;
            else if (isPart && secret.Version.Length > 0)
                CheckStored(secret, state);
            else
            {
                var made = key().Seal(secret.Kind, spec.Name, secret.Name, secret.Content.Span, secret.Template);
                made = FindEqual(made, secret.Content, state, key()) ?? made;
                secret.Version = made.Version;
                var isNeeded = isPart || secret.Generate || used.Contains((secret.Kind, secret.Name));
                if (isNeeded && !state.Secrets.ContainsKey(made.Version))
                    contents.Add(made);
            }
            secret.Content = ByteString.Empty;
        }
        foreach (var mount in spec.Services.SelectMany(s => s.Container.Secrets))
            mount.Version = VersionOf(spec, mount.Kind, mount.Source);
        foreach (var route in routes)
            route.CertificateVersion = VersionOf(spec, SecretKind.Secret, route.Certificate);
        foreach (var secret in ofOptions)
            secret.Version = VersionOf(spec, secret.Key().Kind, secret.Name);
        return contents;
    }

    private static void CheckStored(SecretSpec secret, ClusterState state)
    {
        if (!state.Secrets.ContainsKey(secret.Version))
            throw Refusals.Precondition($"{SecretRules.Name(secret.Kind)} {secret.Name}: its content was not stored, "
                + "because no service used it; send it again");
    }

    // Versions depend on the data key. A content from before a rotation keeps its version, so that nothing restarts.
    private static Secret? FindEqual(Secret made, ByteString content, ClusterState state, DataKey key) =>
        state.Secrets.GetValueOrDefault(made.Version) ?? state.Secrets.Values.FirstOrDefault(known =>
            (known.Kind, known.Stack, known.Name, known.Template) == (made.Kind, made.Stack, made.Name, made.Template)
            && key.Open(known) is { } opened && content.Span.SequenceEqual(opened));

    private static string VersionOf(StackSpec spec, SecretKind kind, string name) => spec.Secrets.First(s => s.Kind == kind && s.Name == name).Version;

    private static Secret Existing(SecretSpec secret, ClusterState state, bool namesOthers)
    {
        var kind = SecretRules.Name(secret.Kind);
        var own = state.Secrets.Values.Where(s => s.Newest && s.Kind == secret.Kind).ToList();
        var names = string.Join(", ", own.Select(s => s.Name).Order(StringComparer.Ordinal));
        if (own.Find(s => s.Name == secret.ExternalName) is { } found)
            return found;
        if (namesOthers && FindOwner(secret, state) is { } stack)
            throw Refusals.Precondition($"{kind} {secret.ExternalName} belongs to stack {stack}, and only its services "
                + $"can use it; make one for the whole cluster with: orc {kind} create NAME FILE");
        throw Refusals.Precondition(
            $"{kind} {secret.Name}: the cluster has no {kind} '{secret.ExternalName}'; make it with: orc {kind} create {secret.ExternalName} FILE"
            + (own.Count > 0 && namesOthers ? $" (there are: {names})" : ""));
    }

    // `docker secret ls` shows the secrets of stacks as STACK_NAME, beside those of the cluster.
    private static string? FindOwner(SecretSpec wanted, ClusterState state) => state.Stacks.Values
        .FirstOrDefault(stack => stack.Spec.Secrets.Any(own => own.Kind == wanted.Kind && own.ExternalName.Length == 0
            && $"{stack.Name}_{own.Name}" == wanted.ExternalName))?.Name;
}

using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Secrets;

/// <summary>Changes of secrets and configs. Servers encrypt the contents before they get here. New content becomes a
/// new version, and a version never changes.</summary>
internal static class SecretChanges
{
    /// <summary>Stores the secrets that the compose files of a stack define. It refuses the stack if a secret that its
    /// services use is missing.</summary>
    public static Refusal? PutOf(Draft draft, PutStack put)
    {
        foreach (var secret in put.Secrets.Where(s => draft.Secrets.Find(s.Version) is null))
            Put(draft, secret.Clone());
        foreach (var service in put.Spec.Services)
        {
            if (service.Container?.Secrets.FirstOrDefault(s => s.Version.Length > 0 && draft.Secrets.Find(s.Version) is null) is { } gone)
                return Refuse.Conflict($"service {service.Name}: the content of {SecretRules.Name(gone.Kind)} {gone.Source} was removed meanwhile; apply again");
            if (SentMounts.Of(service).FirstOrDefault(sent => draft.Secrets.Find(sent.Version) is null) is { } files)
                return Refuse.Conflict($"service {service.Name}: the files of {files.Path} were removed; apply again");
            if (service.Http.FirstOrDefault(r => r.CertificateVersion.Length > 0 && draft.Secrets.Find(r.CertificateVersion) is null) is { } route)
                return Refuse.Conflict($"service {service.Name}: the content of secret {route.Certificate} was removed meanwhile; apply again");
            foreach (var secret in service.Http.SelectMany(r => r.OptionSecrets()))
                if (secret.Version.Length > 0 && draft.Secrets.Find(secret.Version) is null)
                    return Refuse.Conflict($"service {service.Name}: secret {secret.Name} was removed; apply again");
        }
        return LastingSecrets.Put(draft, put);
    }

    public static Refusal? Put(Draft draft, PutSecret put)
    {
        if (put.Secret is not { Version.Length: > 0, Stack.Length: 0 } secret || !Enum.IsDefined(secret.Kind))
            return Refuse.Invalid($"'{put.Secret?.Name}': it has no version, a stack, or an unknown kind");
        if (SecretRules.NameError(secret.Kind, secret.Name) is { } error)
            return Refuse.Invalid($"{SecretRules.Name(secret.Kind)} '{secret.Name}': {error}");
        var known = Newest(draft, secret.Kind, secret.Name);
        if (known is not null && !put.Replace)
            return Refuse.Conflict($"{SecretRules.Name(secret.Kind)} {secret.Name} exists; replace it (--replace), or choose another name");
        if (known is not null && known.Version != secret.Version)
            SetNewest(draft, known, false);
        var next = secret.Clone();
        next.Newest = true;
        Put(draft, next);
        return null;
    }

    public static Refusal? Remove(Draft draft, RemoveSecret remove)
    {
        if (remove.Stack.Length > 0)
            return LastingSecrets.Remove(draft, remove.Stack, remove.Name);
        var name = $"{SecretRules.Name(remove.Kind)} {remove.Name}";
        if (Newest(draft, remove.Kind, remove.Name) is not { } known)
            return Refuse.NotFound($"{name}: there is none of this name that belongs to the cluster; those of a stack go with it");
        if (SecretUsers.Of(known, draft.Secrets.All, draft.Services, draft.ReplicasOf).FirstOrDefault() is { } user)
            return Refuse.Conflict($"{name}: service {user} uses it; remove it there first");
        SetNewest(draft, known, false);
        return null;
    }

    /// <summary>Lets a secret of the cluster go as soon as no service uses it.</summary>
    public static void Release(Draft draft, SecretKind kind, string name)
    {
        if (Newest(draft, kind, name) is { } known)
            SetNewest(draft, known, false);
    }

    private static Secret? Newest(Draft draft, SecretKind kind, string name) =>
        draft.Secrets.All.FirstOrDefault(s => s.Newest && s.Kind == kind && s.Name == name);

    private static void SetNewest(Draft draft, Secret secret, bool newest)
    {
        var next = secret.Clone();
        (next.Newest, next.Revision) = (newest, draft.Revision);
        draft.Secrets.Put(next);
    }

    private static void Put(Draft draft, Secret secret)
    {
        (secret.Revision, secret.CreatedMs) = (draft.Revision, draft.NowMs);
        draft.Secrets.Put(secret);
    }
}

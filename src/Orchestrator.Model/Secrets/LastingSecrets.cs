using Orchestrator.Model.State;

namespace Orchestrator.Model.Secrets;

/// <summary>Keeps the values of the secrets with <c>x-orc-generate</c>. Data outlives its stack, and is useless without
/// its password. A preview has no such values, because its data ends with it.</summary>
public static class LastingSecrets
{
    public const string Key = "x-orc-generate";

    private const int MaxPerStack = 1000;

    public static IEnumerable<Secret> Of(IEnumerable<Secret> all, string stack) =>
        all.Where(secret => secret.Lasting && secret.Stack == stack);

    public static Secret? Find(IEnumerable<Secret> all, string stack, string name) =>
        Of(all, stack).FirstOrDefault(secret => secret.Name == name);

    /// <summary>Lets the values of an apply last. Their contents must be stored already.</summary>
    internal static Refusal? Put(Draft draft, PutStack put)
    {
        var stack = put.Spec.Name;
        foreach (var spec in put.Spec.Secrets.Where(secret => secret.Generate && !PreviewNames.IsPreview(stack)))
        {
            var known = Find(draft.Secrets.All, stack, spec.Name);
            if (draft.Secrets.Find(spec.Version) is not { } next || next.Stack != stack || next == known)
                continue;
            // Two first applies at the same time have each made a value.
            if (known is { Generated: true } && !MayReplace(draft, put, spec.Name))
                return Refuse.Conflict($"secret {spec.Name}: it has got another value meanwhile; apply again");
            if (known is null && Of(draft.Secrets.All, stack).Count() >= MaxPerStack)
                return Refuse.Invalid($"secret {spec.Name}: stack {stack} has {MaxPerStack} generated secrets already; "
                    + $"remove unused ones with `orc secret rm {stack}/NAME`");
            Replace(draft, known, next);
        }
        return null;
    }

    /// <summary>Hands the values of a removed stack over to the name that has got its volumes.</summary>
    internal static void Follow(Draft draft, Stack removed)
    {
        foreach (var own in removed.RenamedTo.Length > 0 ? Of(draft.Secrets.All, removed.Name).ToList() : [])
        {
            var other = Find(draft.Secrets.All, removed.RenamedTo, own.Name);
            if (other?.Revision == draft.Revision)
                Release(draft, own);
            else
                Replace(draft, other, new Secret(own) { Stack = removed.RenamedTo });
        }
    }

    internal static Refusal? Remove(Draft draft, string stack, string name)
    {
        if (Find(draft.Secrets.All, stack, name) is not { } known)
            return Refuse.NotFound($"secret {stack}/{name}: the stack has no generated secret of this name; its other "
                + "secrets go with it");
        if (draft.Stack(stack)?.Spec.Secrets.Any(secret => secret.Generate && secret.Name == name) == true)
            return Refuse.Conflict($"secret {stack}/{name}: the stack still has it; `orc secret rotate {stack}/{name}` "
                + "gives it a new value");
        Release(draft, known);
        return null;
    }

    /// <summary>Lets a value go as soon as no spec uses it.</summary>
    internal static void Release(Draft draft, Secret secret) =>
        draft.Secrets.Put(new Secret(secret) { Lasting = false, Revision = draft.Revision });

    // After a rename, the value of the former stack takes the place of one that an earlier stack has left.
    private static bool MayReplace(Draft draft, PutStack put, string name) => put.Reverts || put.RotatedSecret == name
        || (draft.Stack(put.Spec.Name) is null && draft.RenamedStacks.Any(former => former.RenamedTo == put.Spec.Name));

    private static void Replace(Draft draft, Secret? known, Secret next)
    {
        if (known is not null)
            Release(draft, known);
        draft.Secrets.Put(new Secret(next) { Lasting = true, Revision = draft.Revision });
    }
}

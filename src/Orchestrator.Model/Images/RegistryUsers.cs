using Google.Protobuf;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Changes of the users of the cluster's registry. The state has only hashes of their passwords.</summary>
internal static class RegistryUsers
{
    /// <summary>The time for which the old password is valid after a rotation, so that programs can be given the new
    /// one.</summary>
    public const long OldPasswordMs = 3_600_000;

    public static Refusal? Put(Draft draft, PutRegistryUser put)
    {
        if (RegistryRules.Check(put) is { } refusal)
            return refusal;
        var known = draft.Registry.Users.GetValueOrDefault(put.Name);
        if (known is not null && !put.Rotate)
            return Refuse.Conflict(
                $"the cluster's registry already has a user {put.Name}; to give this user a new password, add "
                + "--rotate");
        if (known is null && put.Rotate)
            return Refuse.NotFound(
                $"the cluster's registry has no user {put.Name} whose password could be replaced; to create this user, "
                + "leave out --rotate");
        if (known is null && draft.Registry.Users.Count >= RegistryRules.UsersMost)
            return Refuse.Exhausted(
                $"user {put.Name} cannot be added, because the cluster's registry has {RegistryRules.UsersMost} users, "
                + "which is the limit; remove one with `orc registry user rm`");
        var lives = put.LivesMs > 0 ? put.LivesMs : known is { ExpiresMs: > 0 } ? known.ExpiresMs - known.CreatedMs : 0;
        var next = new RegistryUser
        {
            Name = put.Name,
            PasswordHash = put.PasswordHash,
            Right = put.Right != RegistryRight.None ? put.Right : known?.Right ?? RegistryRight.Pull,
            CreatedMs = draft.NowMs,
            ExpiresMs = lives > 0 ? draft.NowMs + lives : 0,
            OldPasswordHash = known?.PasswordHash ?? ByteString.Empty,
            OldExpiresMs = known is null || draft.Accounts.FindIssued(LoginKind.Registry, put.Name)?.Rests() == true
                ? 0 : OldEnd(known, draft.NowMs),
        };
        draft.Put(draft.Registry with { Users = draft.Registry.Users.SetItem(next.Name, next) });
        return null;
    }

    public static Refusal? Remove(Draft draft, string name)
    {
        if (!draft.Registry.Users.ContainsKey(name))
            return Refuse.NotFound(
                $"the cluster's registry has no user {name}; `orc registry user ls` lists the users");
        draft.Put(draft.Registry with { Users = draft.Registry.Users.Remove(name) });
        return null;
    }

    private static long OldEnd(RegistryUser known, long nowMs) =>
        known.ExpiresMs > 0 ? Math.Min(known.ExpiresMs, nowMs + OldPasswordMs) : nowMs + OldPasswordMs;
}

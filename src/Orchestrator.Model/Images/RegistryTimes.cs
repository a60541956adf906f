using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Shifts the times in the registry's records when the leader's clock was adjusted. The times of pushes and
/// tags are not shifted, because they are only shown to people. Otherwise every repository would change, and all agents
/// would have to read it again.</summary>
internal static class RegistryTimes
{
    public static void Shift(Draft draft, Func<long, long> moved)
    {
        foreach (var user in draft.Registry.Users.Values.ToList())
            draft.Put(draft.Registry with { Users = draft.Registry.Users.SetItem(user.Name, Shift(user, moved)) });
        foreach (var repository in draft.Registry.Repositories.Values.ToList())
        {
            var timed = repository.Manifests.Values.Where(m => m.UnneededMs != 0 || m.Failed.Count > 0).ToList();
            var next = timed.Aggregate(repository, (all, manifest) => all.Put(Shift(manifest, moved)));
            if (timed.Count > 0)
                draft.Put(draft.Registry.Put(next), repository.Name, timed.Select(m => m.Digest));
        }
    }

    private static RegistryUser Shift(RegistryUser user, Func<long, long> moved)
    {
        var next = user.Clone();
        (next.CreatedMs, next.ExpiresMs) = (moved(user.CreatedMs), moved(user.ExpiresMs));
        next.OldExpiresMs = moved(user.OldExpiresMs);
        return next;
    }

    private static RegistryManifest Shift(RegistryManifest manifest, Func<long, long> moved)
    {
        var next = manifest.Clone();
        next.UnneededMs = moved(manifest.UnneededMs);
        foreach (var failed in next.Failed)
            failed.AtMs = moved(failed.AtMs);
        return next;
    }
}

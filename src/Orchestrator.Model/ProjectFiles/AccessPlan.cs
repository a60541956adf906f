namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides which chosen owners and modes the entries of a writable directory get. A choice arrives once, so
/// what a container changes afterwards stays. A version without a choice takes none back.</summary>
/// <param name="sent">The owners and modes as they were last sent. The top has the empty name.</param>
/// <param name="accessOf">Returns those of a file or directory on the disk, or null if there is none.</param>
public sealed class AccessPlan(IDictionary<string, EntryAccess> sent, Func<string, EntryAccess?> accessOf)
{
    public static EntryAccess Of(uint? uid, uint? gid, uint mode)
    {
        var access = new EntryAccess { Mode = mode };
        if (uid is not null)
            access.Uid = uid.Value;
        if (gid is not null)
            access.Gid = gid.Value;
        return access;
    }

    /// <summary>Returns the part of each choice that is new, and that the disk lacks.</summary>
    public SortedDictionary<string, EntryAccess> Changes(IEnumerable<KeyValuePair<string, EntryAccess>> chosen) => new(
        (from entry in chosen
         let added = Without(entry.Value, sent.TryGetValue(entry.Key, out var old) ? old : new EntryAccess())
         let present = IsEmpty(added) ? null : accessOf(entry.Key)
         where present is not null
         select (entry.Key, Change: Without(added, present))).Where(each => !IsEmpty(each.Change)).ToDictionary(),
        StringComparer.Ordinal);

    /// <summary>Records that the choices have arrived.</summary>
    public void Note(IEnumerable<KeyValuePair<string, EntryAccess>> chosen)
    {
        foreach (var (name, next) in chosen)
        {
            var known = sent.TryGetValue(name, out var old) ? old : sent[name] = new EntryAccess();
            var mode = known.Mode | next.Mode;
            known.MergeFrom(next);
            known.Mode = mode;
        }
    }

    public static string Describe(string name, EntryAccess change) =>
        $"changed the {(change.HasUid || change.HasGid ? "owner" : "mode")} of {(name.Length > 0 ? name : "./")}";

    private static bool IsEmpty(EntryAccess access) => access is { HasUid: false, HasGid: false, Mode: 0 };

    private static EntryAccess Without(EntryAccess wanted, EntryAccess had) => Of(
        wanted.HasUid && !(had.HasUid && had.Uid == wanted.Uid) ? wanted.Uid : null,
        wanted.HasGid && !(had.HasGid && had.Gid == wanted.Gid) ? wanted.Gid : null, wanted.Mode & ~had.Mode);
}

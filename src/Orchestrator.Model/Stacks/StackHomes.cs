using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Remembers the directory at which the relative paths of a stack begin, so that they mean the same data
/// whoever applies the stack.</summary>
public static class StackHomes
{
    private const int LengthMost = 4096;

    public static StackHome Of(ClusterState state, string name)
    {
        var stack = Find(state, name);
        var specs = state.Services.Values.Where(s => s.Stack == stack?.Name && s is { Removing: false, Run: null })
            .Select(service => service.Spec);
        var all = (stack is null ? Remembered(state, name) : HomePaths.MountsOf(specs))
            .ToLookup(mount => PrivatePaths.IsPrivate(mount.Source));
        var mounts = all[false].ToList();
        var copies = all[true].Select(mount => new HomeMount(mount) { Source = PrivatePaths.AsWritten(mount.Source) });
        foreach (var mount in mounts)
        {
            mount.Source = FindCopy(state, mount.Source) ?? mount.Source;
            mount.MayBeRelative |= mount.IsWritable && stack?.Project is null;
        }
        return new StackHome
        {
            Path = stack?.Project?.Home ?? "", Mounts = { mounts.Distinct() }, Copies = { copies },
            HasCheckout = stack?.Project?.Identity is not null,
        };
    }

    /// <summary>Returns the home to record. Only a writable path sets one, because only that has needed a permit.
    /// </summary>
    public static string After(ClusterState state, StackSpec spec, string sent)
    {
        var isGood = sent is ['/', ..] && sent.Length <= LengthMost && sent == DataPaths.Normalize(sent)
            && !sent.Split('/').Contains("..");
        return isGood && HomePaths.MountsOf(spec.Services).Any(mount => mount.IsWritable) ? sent
            : Find(state, spec.Name)?.Project?.Home ?? "";
    }

    private static Stack? Find(ClusterState state, string name) =>
        state.Stacks.GetValueOrDefault(name) ?? StackRenames.FindFormer(state.Stacks.Values, name);

    private static string? FindCopy(ClusterState state, string path) => state.Volumes.GetValueOrDefault(path)?.Copies
        .Select(copy => copy.CopiedTo).FirstOrDefault(DataPaths.IsPath);

    private static IEnumerable<HomeMount> Remembered(ClusterState state, string stack) =>
        from volume in state.Volumes.Values
        where DataPaths.IsPath(volume.Name)
        from user in volume.Copies.Where(copy => copy.Filled).SelectMany(copy => copy.Users)
        where ServiceIds.StackOf(user.ServiceId) == stack
        from target in user.Targets
        group (volume.Name, user.UsedRevision) by (user.ServiceId, user.Slot, Target: target) into uses
        select new HomeMount
        {
            Source = uses.MaxBy(use => use.UsedRevision).Name, Target = uses.Key.Target, IsWritable = true,
        };
}

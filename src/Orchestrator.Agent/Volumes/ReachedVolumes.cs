using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Agent.Volumes;

/// <summary>Provides the block devices and file servers of a call for as long as it runs.</summary>
internal static class ReachedVolumes
{
    public static async Task<VolumeData> UseAsync(ContainerEngine engine, VolumeCall call, Func<Task<VolumeData>> work)
    {
        var uses = new List<IDisposable>();
        try
        {
            foreach (var volume in call.Reached)
            {
                var source = volume.Options.Count > 0 ? VolumeSource.Of(volume.Options) : null;
                uses.Add(await Task.Run(() => engine.Volumes.Reach(volume.Name, source)));
                await Task.Run(() => Check(engine, call, volume.Name, source));
            }
            return await work();
        }
        finally
        {
            uses.ForEach(use => use.Dispose());
        }
    }

    private static void Check(ContainerEngine engine, VolumeCall call, string name, VolumeSource? source)
    {
        var path = engine.Volumes.PathOf(name);
        // The device of that name on a new machine may be the old disk with newer files, or quite another one.
        if (call is { Verb: VolumeVerb.VolumeWrite, Replaces: false } && source is not null
            && !PathArrival.IsEmpty(path))
            throw new ContainerException(
                $"{source} has files that the cluster does not know; move them away first, or let the service continue "
                + $"with them by `orc volume rm --force {name}`");
        // An empty backup would in time displace the good ones.
        if (call.Verb is VolumeVerb.VolumeRead or VolumeVerb.VolumeCopy && source is null
            && DeliveredPaths.IsNew(path) && !VolumeUsers.Of(engine, name).Any())
            throw new ContainerException($"{path} has no files on this machine; check that its file server is mounted");
    }
}

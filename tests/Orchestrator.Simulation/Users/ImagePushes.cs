using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Users;

/// <summary>Pushes images to the cluster's registry by random nodes. A push is not repeated if there is no
/// answer.</summary>
internal sealed class ImagePushes(SimulatedCluster cluster)
{
    public const string Repository = "app";

    private int _last;

    /// <summary>The acknowledged tags.</summary>
    public HashSet<string> Acknowledged { get; } = new(StringComparer.Ordinal);

    public void Push(long untilMs, int meanMs)
    {
        if (cluster.Time.NowMs >= untilMs)
            return;
        if (cluster.Dice.Of(cluster.Machines, CanPush) is { } machine)
            Push(machine);
        cluster.Time.After(cluster.Dice.Wait(meanMs), () => Push(untilMs, meanMs));
    }

    private static bool CanPush(SimulatedMachine machine) =>
        machine.Agent?.ConnectedSinceMs is not null && !machine.IsDiskFull;

    private void Push(SimulatedMachine machine)
    {
        var (number, tag) = (++_last, $"v{cluster.Dice.Between(1, 5)}");
        var digest = $"sha256:{number.ToString("x64", CultureInfo.InvariantCulture)}";
        cluster.Trace.Write(machine.Name, $"image {number} is pushed as {tag}");
        machine.RegistryImages[digest] = cluster.Time.NowMs;
        var manifest =
            new RegistryManifest { Repository = Repository, Digest = digest, MediaType = "image", Size = number };
        var put = new PutManifest { Manifest = manifest, Tags = { tag }, NodeId = machine.Name };
        var change = new Change { RequestId = $"push{number}", Operations = { new Operation { PutManifest = put } } };
        var server = cluster.Dice.Of<SimulatedServer>(cluster.Servers);
        cluster.Network.Send([machine.Name, server.Name], () => server.Do(() => Propose(server, change, tag)));
    }

    private void Propose(SimulatedServer server, Change change, string tag)
    {
        if (server.Work is not { IsOver: false } work)
            return;
        server.Stamp(change);
        server.Propose(work.Term, change, result =>
        {
            if (result is { Refusal: null })
                Acknowledged.Add(tag);
        });
    }
}

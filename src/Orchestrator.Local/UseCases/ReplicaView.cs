using Orchestrator.Display;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Local.UseCases;

/// <summary>Shows a replica in the form of a local container.</summary>
internal static class ReplicaView
{
    public static LocalContainer Of(NodeReplica replica, LocalSurroundings around)
    {
        var (record, spec) = (replica.Container!.Record, SpecOf(replica));
        var attachment = around.DataPlane.Networks.Find(replica.Id);
        var image = ImageNames.Find(around.Images, record.ImageDigest)?.Config;
        var settings = image is null ? null : ContainerSettings.Of(spec, image);
        return new()
        {
            Id = replica.Id, Name = replica.Name, Spec = spec, ImageDigest = record.ImageDigest,
            State = StateOf(record.State), Health = (LocalHealth)replica.Observed.Health,
            CreatedMs = record.CreatedAtUnixMs, StartedMs = record.StartedAtUnixMs,
            FinishedMs = record.Exit?.FinishedAtUnixMs ?? 0, ExitCode = LocalView.ExitCode(replica.Container),
            OomKilled = record.Exit?.OomKilled ?? false, Pid = replica.Running?.Record.Process?.Pid ?? 0,
            Command = { settings?.Entrypoint ?? [], settings?.Cmd ?? [] }, Ports = { spec.Ports },
            Address = $"{attachment?.Outward}", LogPath = replica.Container.LogPath,
            Addresses = { attachment?.Addresses.ToDictionary(a => a.Key, a => a.Value.ToString()) ?? [] },
            Mounts = { spec.Container.Mounts.Select(mount => MountOf(replica.Assignment.Stack, mount, around)) },
        };
    }

    private static LocalState StateOf(ContainerState state) => state switch
    {
        ContainerState.Running => LocalState.LocalRunning,
        ContainerState.Ended => LocalState.LocalExited,
        _ => LocalState.LocalCreated,
    };

    private static LocalSpec SpecOf(NodeReplica replica)
    {
        var service = replica.Assignment.Spec;
        var container = service.Container.Clone();
        container.Labels.Clear();
        container.Labels.MergeFrom(replica.Labels);
        var networks = NetworkNames.IdsOf(replica.Assignment.Stack, service).ToList();
        return new()
        {
            Container = container, Limits = service.Limits, NetworkAliases = { service.Name },
            Network = networks.FirstOrDefault(service.NetworkMode), MoreNetworks = { networks.Skip(1) },
            Ports = { service.Ports.Where(port => port is { Mode: PortMode.Host, Published: > 0 }) },
            ExposedPorts = { service.Ports.Select(ContainerWords.Target) },
        };
    }

    private static LocalMount MountOf(string stack, MountSpec mount, LocalSurroundings around) => new()
    {
        Type = mount.Type, Target = mount.Target, ReadOnly = mount.ReadOnly, Name = VolumeNames.Of(stack, mount) ?? "",
        Source = VolumeNames.Of(stack, mount) is { } name ? around.Engine.Volumes.PathOf(name) : mount.Source,
    };
}

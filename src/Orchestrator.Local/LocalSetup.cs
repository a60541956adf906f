using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Translates the spec of a local container into options for the engine.</summary>
internal static class LocalSetup
{
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(10);

    /// <param name="attachment">The container's network, or null if it has none of its own.</param>
    /// <param name="shared">The namespaces of other containers to join, or null if they are not known yet.</param>
    /// <exception cref="ContainerException">A value of the spec is invalid.</exception>
    public static ContainerOptions Of(LocalRecord record, StoredImage image, Attachment? attachment, SharedNamespaces? shared = null)
    {
        var (spec, network) = (record.Spec.Container, record.Spec.Network);
        var options = SpecMeaning.Of(spec, record.Id, image, network, attachment);
        if (attachment?.DnsServer is { } server && LocalNetworks.NeedsOwnDns(record.Spec))
            options = options with { Dns = options.Dns with { Servers = [server] } };
        if (shared?.NetworkOwner is { } owner)
            options = ShareNames(options, spec, Of(owner, image, shared.OwnerAttachment));
        return options with
        {
            ImitatesDocker = record.Spec.DockerHostConfig.Length > 0,
            Gpus = SpecMeaning.Gpus(spec, []),
            UnsetVariables = record.Spec.UnsetVariables,
            Mounts = [.. spec.Mounts.Select(Mount)],
            Limits = SpecMeaning.Limits(record.Spec.Limits),
            NetworkNamespace = options.NetworkNamespace ?? (shared is { Network: > 0 } ? $"/proc/{shared.Network}/ns/net" : null),
            PidsOf = shared?.Pids ?? 0,
            NoNewPrivileges = spec.SecurityOptions.Any(o => o is "no-new-privileges" or "no-new-privileges:true" or "no-new-privileges=true"),
            Input = spec.StdinOpen && record.Spec.StdinOnce && !spec.Tty ? ContainerInput.UntilDetach : options.Input,
            IsKept = !record.Spec.AutoRemove,
            LogBytesMax = record.Spec.Log?.MaxSizeBytes ?? 0,
            LogFilesMax = record.Spec.Log?.MaxFiles ?? 0,
            LogDriver = SpecMeaning.DriverOf(record.Spec.Log, record.Name, record.Id, spec.Image),
        };
    }

    /// <summary>Returns the time until a container is killed, or null if it is never killed.</summary>
    public static TimeSpan? Grace(ContainerSpec spec) => spec.StopGracePeriodMs switch
    {
        0 => s_grace,
        < 0 => null,
        var milliseconds => TimeSpan.FromMilliseconds(milliseconds),
    };

    // A container in the network of another one needs the same names and name servers.
    private static ContainerOptions ShareNames(ContainerOptions own, ContainerSpec spec, ContainerOptions owner) =>
        own with
        {
            Hostname = spec.Hostname.Length > 0 || own.HostUts ? own.Hostname : owner.Hostname,
            Hosts = [.. own.Hosts, .. owner.Hosts],
            Dns = spec.Dns.Count + spec.DnsSearch.Count + spec.DnsOptions.Count > 0 ? own.Dns : owner.Dns,
        };

    private static ContainerMount Mount(MountSpec mount) => mount.Type switch
    {
        MountType.Bind => new BindMount(mount.Source, mount.Target, mount.ReadOnly, mount.CreateHostPath)
        {
            Propagation = mount.Propagation,
        },
        MountType.Tmpfs => SpecMeaning.Tmpfs(mount),
        _ => new VolumeMount(
            mount.Source.Length == 0 ? null : mount.Source, mount.Target, mount.ReadOnly, mount.Subpath)
        {
            IsLeftEmpty = mount.NoCopy,
        },
    };
}

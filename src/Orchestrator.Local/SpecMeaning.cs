using System.Net;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Logs;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Local;

/// <summary>Translates a container's spec into options for the engine. Replicas of the cluster and containers of `orc
/// run` use the same translation.</summary>
internal static class SpecMeaning
{
    private const string HostGateway = "host-gateway";

    /// <summary>Translates everything except mounts, limits and GPUs, which the caller must add.</summary>
    /// <param name="spec">The spec of the container.</param>
    /// <param name="id">The id of the container.</param>
    /// <param name="image">The image, which this node has already.</param>
    /// <param name="network">"host" or "none". Any other value means the network of the attachment.</param>
    /// <param name="attachment">The container's network, or null if it has none or does not have it yet.</param>
    /// <exception cref="ContainerException">A value of the spec is invalid.</exception>
    public static ContainerOptions Of(ContainerSpec spec, string id, StoredImage image, string network, Attachment? attachment)
    {
        var hostname = spec.Hostname.Length > 0 ? spec.Hostname : network == "host" || spec.UtsMode == "host" ? "" : id[..Math.Min(12, id.Length)];
        return new ContainerOptions
        {
            Id = id,
            Image = image,
            Isolation = spec.Isolation.ForEngine(),
            Entrypoint = spec.EntrypointSet || spec.Entrypoint.Count > 0 ? spec.Entrypoint : null,
            Command = spec.CommandSet || spec.Command.Count > 0 ? spec.Command : null,
            Environment = Environment(spec),
            User = spec.User,
            WorkingDirectory = spec.WorkingDir,
            Hostname = hostname,
            Domainname = spec.Domainname,
            AddCapabilities = spec.CapAdd,
            DropCapabilities = spec.CapDrop,
            ReadOnly = spec.ReadOnly,
            Init = spec.Init,
            StopSignal = spec.StopSignal,
            StopGraceMs = spec.StopGracePeriodMs,
            NetworkNamespace = attachment?.NetnsPath,
            HostNetwork = network == "host",
            HostPids = spec.PidMode == "host",
            HostIpc = spec.IpcMode == "host",
            HostCgroup = spec.CgroupMode == "host",
            HostUts = spec.UtsMode == "host",
            SeccompUnconfined = spec.SecurityOptions.Any(o => o is "seccomp=unconfined" or "seccomp:unconfined"),
            AppArmorUnconfined = spec.SecurityOptions.Any(o => o is "apparmor=unconfined" or "apparmor:unconfined"),
            SeccompProfile = spec.SecurityOptions.FirstOrDefault(o => o.StartsWith("seccomp={", StringComparison.Ordinal))?["seccomp=".Length..] ?? "",
            Hosts = [.. ExtraHosts(spec, network, attachment), .. OwnNames(hostname, attachment)],
            Dns = Dns(spec, attachment),
            Labels = new Dictionary<string, string>(spec.Labels),
            Annotations = new Dictionary<string, string>(spec.Annotations),
            Privileged = spec.Privileged,
            Ulimits = [.. spec.Ulimits.Select(u => new ResourceLimit(u.Name, u.Soft, u.Hard))],
            Sysctls = new Dictionary<string, string>(spec.Sysctls),
            Devices = [.. spec.Devices.Where(d => !GpuAsks.IsCdiName(d.Source))
                .Select(d => new DeviceMapping(d.Source, d.Target, d.Permissions))],
            DeviceRules = spec.DeviceRules,
            AddGroups = spec.GroupAdd,
            ShmSizeBytes = spec.ShmSizeBytes,
            OomScoreAdj = spec.OomScoreAdj,
            Umask = spec.HasUmask ? spec.Umask : null,
            Terminal = spec.Tty,
            Input = spec.StdinOpen ? ContainerInput.Open : ContainerInput.None,
            LogBytesMax = spec.Log?.MaxSizeBytes ?? 0,
            LogFilesMax = spec.Log is { Discards: true } ? ContainerOptions.NoLogFiles : spec.Log?.MaxFiles ?? 0,
        };
    }

    /// <summary>Returns null unless a receiver gets the lines of the container.</summary>
    /// <param name="name">The name by which users know the container.</param>
    public static LogDriver? DriverOf(LogOptions? log, string name, string id, string image)
    {
        if (log is not { Driver.Length: > 0 })
            return null;
        if (LogDrivers.Errors(log).FirstOrDefault() is { } error)
            throw new ContainerException(error);
        var receiver = new LogReceiver(
            LogDrivers.FindReceiver(log)!, log.Option(LogDrivers.Authority),
            log.Option(LogDrivers.SkipsCheck) == "true");
        return new LogDriver(
            receiver, name, LogDrivers.ExpandTag(log.Option(LogDrivers.Tag, "{{.Name}}"), name, id, image),
            LogDrivers.ParseFacility(log.Option(LogDrivers.Facility, "daemon")),
            IsRfc3164: log.Option(LogDrivers.Format) == "rfc3164");
    }

    /// <param name="chosen">The GPUs that the scheduler has chosen. Without any, a count takes the first ones.</param>
    /// <exception cref="ContainerException">The machine lacks a device.</exception>
    public static GpuAccess Gpus(ContainerSpec spec, IReadOnlyList<int> chosen)
    {
        var hasFiles = spec.Privileged || spec.Devices.Any(device => !GpuAsks.IsCdiName(device.Source));
        var request = new GpuRequest
        {
            TakesAll = spec.GpuEntries().Contains(GpuAsks.All), Names = [.. spec.NamedGpus()],
            // A reservation beside device files only counts, because those files may be of any GPU.
            Positions = hasFiles && spec.Gpus.Length == 0 ? []
                : chosen.Count > 0 ? chosen : [.. Enumerable.Range(0, spec.CountedGpus())],
            CdiDevices = [.. spec.Devices.Select(device => device.Source).Where(GpuAsks.IsCdiName)],
            Capabilities = spec.GpuCapabilities,
            IsOptional = spec.Gpus.Length == 0 || (hasFiles && spec.GpuEntries().All(entry => entry == GpuAsks.Any)),
        };
        return request.WantsGpus || request.CdiDevices.Count > 0 ? MachineGpus.Find().Give(request) : GpuAccess.None;
    }

    // Returns the entries of /etc/hosts that lead from the container's hostname to its addresses. A container without a
    // hostname of its own uses that of the node. It gets no entry, because that name must lead to the node.
    private static IEnumerable<HostEntry> OwnNames(string hostname, Attachment? attachment) =>
        hostname.Length == 0 ? [] : attachment?.Addresses.Values.Select(a => new HostEntry(a, hostname)) ?? [];

    public static ContainerLimits Limits(Resources? limits) => limits is null ? new ContainerLimits() : new ContainerLimits(limits.NanoCpus, limits.MemoryBytes, limits.Pids)
    {
        MemorySwapBytes = limits.MemorySwapBytes,
        MemoryReservationBytes = limits.MemoryReservationBytes,
        CpusetCpus = limits.CpusetCpus,
        CpusetMems = limits.CpusetMems,
        CpuShares = limits.CpuShares,
        BlkioWeight = limits.BlkioWeight,
    };

    public static TemporaryMount Tmpfs(MountSpec mount) =>
        new(mount.Target, mount.TmpfsSizeBytes, mount.TmpfsMode, mount.ReadOnly)
        {
            Options = string.Join(',', mount.TmpfsOptions),
        };

    /// <exception cref="ContainerException">The text is not an IP address.</exception>
    public static IPAddress NameServer(string text) =>
        IPAddress.TryParse(text, out var address) ? address : throw new ContainerException($"dns server \"{text}\": expected an IP address");

    private static Dictionary<string, string> Environment(ContainerSpec spec)
    {
        var environment = new Dictionary<string, string>(spec.Environment);
        if (spec.Tty)
            environment.TryAdd("TERM", "xterm");
        return environment;
    }

    private static IEnumerable<HostEntry> ExtraHosts(ContainerSpec spec, string network, Attachment? attachment)
    {
        var gateway = network == "host" ? IPAddress.Loopback : attachment?.Gateway;
        foreach (var entry in spec.ExtraHosts)
        {
            var colon = entry.IndexOfAny([':', '=']);
            var text = colon < 0 ? "" : entry[(colon + 1)..].Trim('[', ']');
            var address = text == HostGateway ? gateway : IPAddress.TryParse(text, out var parsed) ? parsed : null;
            if (colon > 0 && address is not null)
                yield return new HostEntry(address, entry[..colon]);
            // Leave out entries with host-gateway until the container has its network, because the gateway is unknown
            // before. The hosts file is written again when the container starts.
            else if (colon < 1 || text != HostGateway || network == "none" || attachment is not null)
                throw new ContainerException($"extra host \"{entry}\": expected NAME:ADDRESS, or NAME:{HostGateway} with a network");
        }
    }

    private static DnsOptions Dns(ContainerSpec spec, Attachment? attachment)
    {
        IPAddress[] servers = spec.Dns.Count > 0 ? [.. spec.Dns.Select(NameServer)] : attachment?.DnsServer is { } own ? [own] : [];
        return new DnsOptions(servers, spec.DnsSearch) { Options = spec.DnsOptions };
    }
}

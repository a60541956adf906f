using System.Globalization;
using System.Net;
using Orchestrator.Engine;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Local;

/// <summary>Checks the spec of a new container, so that the user sees an error now and not when the container starts.
/// Each message says what is accepted.</summary>
internal static class LocalChecks
{
    private const long LeastMemory = 6 << 20;

    /// <exception cref="LocalRefusal">The spec is invalid.</exception>
    public static void Check(LocalSpec spec)
    {
        CheckNetwork(spec);
        CheckShared(spec.Container);
        foreach (var port in spec.Ports)
            CheckPort(port);
        CheckLimits(spec.Limits ?? new Resources());
        if (spec is { AutoRemove: true, Restart.Policy: not LocalRestartPolicy.Never and not 0 })
            throw LocalRefusal.Invalid("--rm and a restart policy cannot be used together; leave one of them out");
        if (spec.Container.Mounts.GroupBy(m => m.Target.TrimEnd('/')).FirstOrDefault(g => g.Count() > 1) is { } twice)
            throw LocalRefusal.Invalid($"two mounts have the target {twice.Key}; remove one of them")
                .Because(RefusalCause.DuplicateMount, twice.Key);
    }

    private static void CheckNetwork(LocalSpec spec)
    {
        if (spec.Ports.Count > 0 && !LocalNetworks.CanJoin(spec))
            throw LocalRefusal.Invalid($"ports cannot be published with --network {spec.Network}");
    }

    // Refuse `--ipc container:NAME`. A container's /dev/shm is mounted only in its own mount namespace, so another
    // container cannot get it.
    private static void CheckShared(ContainerSpec spec)
    {
        if (spec.PidMode is not ("" or "host") && !spec.PidMode.StartsWith("container:", StringComparison.Ordinal))
            throw LocalRefusal.Invalid($"pid \"{spec.PidMode}\": expected host or container:NAME");
        if (spec.IpcMode is not ("" or "host"))
            throw LocalRefusal.Invalid($"ipc \"{spec.IpcMode}\": expected host");
    }

    private static void CheckPort(PortSpec port)
    {
        if (port.Target is < 1 or > 65535 || Math.Max(port.Published, port.PublishedLast) > 65535
            || port.Published < 0)
            throw LocalRefusal.Invalid(string.Create(CultureInfo.InvariantCulture, $"port {port.Published}:{port.Target}: expected numbers from 1 to 65535"));
        if (Ports.AddressOf(port).Length == 0)
            return;
        var shown = $"port {port.Published}:{port.Target}: host address \"{port.HostIp}\"";
        if (!IPAddress.TryParse(port.HostIp, out var address) || port.HostIp.Contains('%', StringComparison.Ordinal))
            throw LocalRefusal.Invalid($"{shown} is no IP address");
        if (address.GetAddressBytes().Length > 4 && port.Protocol != Protocol.Tcp)
            throw LocalRefusal.Invalid($"{shown}: only TCP ports can be published at an IPv6 address");
    }

    private static void CheckLimits(Resources limits)
    {
        if (limits.MemoryBytes is > 0 and < LeastMemory)
            throw LocalRefusal.Invalid("memory: expected at least 6 MiB");
        if (limits.MemorySwapBytes > 0 && limits.MemoryBytes == 0)
            throw LocalRefusal.Invalid("memory-swap: it counts memory and swap together, so it needs --memory too");
        if (limits.MemorySwapBytes > 0 && limits.MemorySwapBytes < limits.MemoryBytes)
            throw LocalRefusal.Invalid("memory-swap: it counts memory and swap together, so it cannot be less than --memory");
        if (limits.NanoCpus > Environment.ProcessorCount * 1_000_000_000L)
            throw LocalRefusal.Invalid(string.Create(
                CultureInfo.InvariantCulture,
                $"cpus: expected at most {Environment.ProcessorCount}, the number of cores of this machine"));
    }
}

using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Refuses settings that would weaken a container's isolation, or that its level would ignore.</summary>
internal static class IsolationChecks
{
    /// <exception cref="ContainerException">The container cannot have its level.</exception>
    public static void Check(ContainerOptions options)
    {
        if (!Enum.IsDefined(options.Isolation))
            throw new ContainerException($"isolation {options.Isolation} is unknown on this machine; upgrade it");
        if (options.Isolation == IsolationLevel.None)
            return;
        var (word, conflicts) = options.Isolation == IsolationLevel.User ? ("user", OfAll(options))
            : ("sandbox", OfAll(options).Concat(OfSandbox(options)));
        if (conflicts.FirstOrDefault(conflict => conflict.IsSet).Name is { } name)
            throw new ContainerException($"isolation {word} cannot be combined with {name}");
    }

    public static void Check(ImageUser user)
    {
        if (user.AdditionalGids.Append(user.Uid).Append(user.Gid).Max() is >= IdRange.Size and var id)
            throw new ContainerException(
                $"the user or group {id} is too high; an isolated container has the ids up to {IdRange.Size - 1}");
    }

    private static IEnumerable<(bool IsSet, string Name)> OfAll(ContainerOptions o) =>
    [
        (o.Privileged, "privileged"),
        (o.Devices.Count + o.DeviceRules.Count > 0, "devices"),
        (!o.Gpus.IsEmpty, "GPUs"),
        (o.HostNetwork || o.HostPids || o.HostIpc || o.HostUts || o.HostCgroup, "a namespace of the host"),
        (o.Checkpoint is not null, "checkpoints"),
        // With this capability, a program could make its read-only mounts writable.
        (BundleConfig.Capabilities(o.AddCapabilities, o.DropCapabilities).Contains("CAP_SYS_ADMIN"),
            "the capability SYS_ADMIN"),
        (o.Mounts.Any(mount => mount is BindMount { Propagation: "shared" or "rshared" }), "shared mounts"),
    ];

    private static IEnumerable<(bool IsSet, string Name)> OfSandbox(ContainerOptions o) =>
    [
        (o.PidsOf > 0 || o.IpcOf > 0 || o.SharedMemory is not null, "a shared pid or IPC namespace"),
        (o.Sysctls.Keys.Any(name => name.Split('.', '/')[0] != "net"), "sysctls other than net.*"),
        (o.SeccompProfile.Length > 0, "a seccomp profile"),
        (o.Mounts.Any(IsSocketOfHost), "a socket of the host"),
    ];

    private static bool IsSocketOfHost(ContainerMount mount) =>
        mount is BindMount { Owners: not BindOwners.Changed } bind && File.Exists(bind.Source)
        && FileSystem.Status(FileSystem.RealPath(bind.Source))?.Kind == FileKind.Socket;
}

using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Writes a container's bundle. This directory has config.json for the runtime, the container's hosts and
/// resolv.conf, and its writable layer.</summary>
internal sealed class Bundle(EngineOptions engine, VolumeStore volumes, UserNamespaces namespaces, string directory)
{
    public const string UpperDirectory = "upper", WorkDirectory = "work", RootDirectory = "rootfs";

    private static readonly string[] s_writable = [WorkDirectory, RootDirectory, UpperDirectory];

    public ContainerRecord Write(ContainerOptions options)
    {
        IsolationChecks.Check(options);
        var zone = options.SuppliesZone ? new ZoneMounts(directory) : null;
        options = zone is null ? options : options with { Mounts = [.. options.Mounts.Select(zone.Supply)] };
        var runsc = options.Isolation == IsolationLevel.Sandbox ? Gvisor.Require(engine.SearchPath) : null;
        var image = new LayerView(options.Image.LayerDirectories);
        var hostname = options.Hostname.Length > 0 ? options.Hostname : options.HostNetwork || options.HostUts ? Environment.MachineName : options.Id[..Math.Min(12, options.Id.Length)];
        var process = ContainerProcess.Resolve(options, options.Image.Config, hostname);
        var user = ImageUser.Resolve(
            process.User, image.ReadText("/etc/passwd"), image.ReadText("/etc/group"), options.AddGroups);
        var plan = new MountPlan(volumes, image, options.Id, user) { HashesNames = options.ImitatesDocker };
        var mounts = plan.Make(options.Mounts, options.Image.Config.Volumes).ToList();
        // The user's own mount of such a file has priority.
        mounts = [.. mounts, .. WriteNetworkFiles(options, hostname).Where(f => mounts.All(m => m.Target != f.Target))];
        var users = Isolate(options, user, mounts);
        GiveSources(options, user);
        CreateWritableLayer(options.ImitatesDocker);
        zone?.CoverLink(mounts, image);
        var group = engine.CgroupPathOf(options.Id, options.IsIdle);
        var config = new BundleConfig(options, process, user, hostname, mounts, group, directory)
        {
            AppArmorProfile = options.Privileged || options.AppArmorUnconfined ? null : AppArmor.EnsureProfile(),
            CriuSearchPath = options.Checkpoint is null ? "" : Engine.Containers.Criu.RequireSearchPath(),
            DefaultOomScore = engine.OomScore,
            Users = users,
            Runsc = runsc,
        };
        File.WriteAllBytes(Path.Combine(directory, "config.json"), config.ToRuntimeConfig().ToJson());
        return new ContainerRecord
        {
            Id = options.Id,
            ImageDigest = options.Image.Digest.ToString(),
            ForeignPlatform = StartFailure.FindForeign(options.Image.Config.Platform),
            State = ContainerState.Created,
            StopSignal = process.StopSignal,
            StopGraceMs = options.StopGraceMs,
            CreatedAtUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            Labels = options.Labels,
            OwnVolumes = plan.OwnVolumes,
            Input = options.Input,
            IsKept = options.IsKept,
            IsIdle = options.IsIdle,
            Isolation = options.Isolation,
            FirstId = users?.Ids.First ?? 0,
            LacksHome = !process.Sets("HOME"),
            LacksTerm = !process.Sets("TERM"),
            IsRestored = options.Checkpoint is not null,
            LogBytesMax = options.LogBytesMax,
            LogFilesMax = options.LogFilesMax,
            LogDriver = options.LogDriver,
            Volumes = plan.Volumes,
            ReadOnlyVolumes = [.. plan.Volumes.Except(plan.WritableVolumes)],
        };
    }

    public static void DeleteWritableLayer(string directory)
    {
        foreach (var name in s_writable)
            FileTree.Delete(Path.Combine(directory, name));
    }

    private void GiveSources(ContainerOptions options, ImageUser user)
    {
        foreach (var bind in options.Mounts.OfType<BindMount>())
            if (bind.IsGivenToUser)
                RootFiles.Give(bind.Source, user.Uid, user.Gid);
            else if (bind.IsGivenIfNew)
                volumes.NewDirectories.Give(bind.Source, user.Uid, user.Gid);
    }

    private UserNamespace? Isolate(ContainerOptions options, ImageUser user, List<PlannedMount> mounts)
    {
        if (namespaces.Provide(options.Id, options.Isolation) is not { } users)
            return null;
        IsolationChecks.Check(user);
        foreach (var mount in mounts.Where(mount => mount.Owners == BindOwners.Changed))
            users.Give(mount.Source);
        return users;
    }

    private void CreateWritableLayer(bool withDockerMark)
    {
        // Only a new layer is written to, because a container can replace the file by a link to this machine's files.
        var isNew = !Directory.Exists(Path.Combine(directory, UpperDirectory));
        foreach (var name in s_writable)
            Directory.CreateDirectory(Path.Combine(directory, name));
        if (isNew && withDockerMark)
            File.WriteAllBytes(Path.Combine(directory, UpperDirectory, ".dockerenv"), []);
    }

    private IEnumerable<PlannedMount> WriteNetworkFiles(ContainerOptions options, string hostname)
    {
        var machine = File.Exists("/etc/resolv.conf") ? File.ReadAllText("/etc/resolv.conf") : "";
        yield return WriteFile("hostname", hostname + "\n");
        var hosts = options.HostNetwork && File.Exists("/etc/hosts") ? File.ReadAllText("/etc/hosts") : null;
        yield return WriteFile("hosts", NetworkFiles.Hosts(options.Hosts, hostname, hosts, options.Domainname));
        yield return WriteFile("resolv.conf", NetworkFiles.ResolvConf(options.Dns, machine));
    }

    private PlannedMount WriteFile(string name, string text)
    {
        var path = Path.Combine(directory, name);
        // The file of an earlier run may have another owner.
        File.Delete(path);
        File.WriteAllText(path, text);
        FileSystem.ChangeMode(path, 0x1a4);
        return new PlannedMount("/etc/" + name, "bind", path, ["rbind", "rw", "rprivate"], BindOwners.Changed);
    }
}

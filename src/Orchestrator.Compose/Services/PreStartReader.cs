using Google.Protobuf.Collections;
using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Services;

/// <summary>Makes a service of each step of <c>pre_start</c>. Such a service runs once, after the step before it. So
/// steps have logs, permits, pinned images and turns at volumes like any other service.</summary>
internal static class PreStartReader
{
    private const string ServiceKeys = """
        annotations blkio_config cap_add cap_drop cgroup configs cpu_count cpu_percent cpu_period cpu_quota
        cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset device_cgroup_rules devices dns dns_opt dns_search
        domainname entrypoint env_file extra_hosts gpus group_add hostname init ipc isolation label_file labels logging
        mem_limit mem_reservation mem_swappiness memswap_limit network_mode networks oom_kill_disable oom_score_adj pid
        pids_limit platform pull_policy pull_refresh_after read_only runtime secrets security_opt shm_size
        stop_grace_period stop_signal sysctls tmpfs ulimits umask userns_mode uts volumes volumes_from
        """;

    private static readonly Keys<Step> s_keys = StepKeys();

    public static void Read(Field list, ServiceDraft service)
    {
        var steps = HookReader.ItemsOf(list).Select((item, index) =>
            ReadStep(item, new ServiceDraft(service.Stack, StartSteps.NameOf(service.Spec.Name, index + 1)))).ToList();
        // Mounts, links and builds are complete only after the checks of the whole stack.
        service.Stack.AtLast(() => Add(steps, service));
    }

    private static Keys<Step> StepKeys()
    {
        var keys = HookReader.KeysOf<Step>("a step of pre_start", step => step.Hook, UnsupportedKeys.Service);
        foreach (var key in ServiceKeys.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
            keys.Add(key, (f, step) => ServiceReader.ReadKey(f, step.Own), evenEmpty: true);
        keys.Add("image", (f, step) => step.Image = ServiceReader.ReadImage(f));
        keys.Add("per_replica", (f, _) => f.RefuseIf(
            f.Flag() == true, "got true, but a step runs once for all replicas; use the entrypoint or post_start"));
        return keys;
    }

    private static Step ReadStep(Field item, ServiceDraft own)
    {
        var step = new Step(item, own);
        s_keys.Read(item, step);
        own.Finish();
        item.RefuseIf(
            step is { Hook.Command.Count: 0, Image.Length: 0, Own.Container.Entrypoint.Count: 0 }
            && (item.IsMapping || item.IsNull),
            "has neither command nor image; write one of them");
        return step;
    }

    private static void Add(List<Step> steps, ServiceDraft service)
    {
        var (stack, owner) = (service.Stack, service.Spec);
        var before = owner.DependsOn.Select(known => new Dependency(known) { Restart = false }).ToList();
        foreach (var step in steps)
        {
            var spec = SpecOf(step, owner, step.Own.Spec.Name);
            Complete(spec, step);
            step.Field.Spend(spec.CalculateSize());
            if (stack.HasService(spec.Name))
            {
                step.Field.Refuse($"runs as the service {spec.Name}, which exists; rename that one");
                return;
            }
            Check(step.Field, spec.Name, service);
            IsolationReader.Refuse(step.Field, IsolationConflicts.Of(spec).Except(IsolationConflicts.Of(owner)));
            spec.DependsOn.Add(before);
            stack.Spec.Services.Add(spec);
            Share(stack, owner.Name, spec.Name, hasSameImage: step.Image.Length == 0);
            var done = new Dependency
            {
                Service = spec.Name, Required = true, Condition = DependencyCondition.ServiceCompletedSuccessfully,
            };
            owner.DependsOn.Add(done);
            before.Add(done.Clone());
        }
    }

    private static void Check(Field item, string name, ServiceDraft service)
    {
        item.RefuseIf(
            Names.ServiceError(name) is not null && Names.ServiceError(service.Spec.Name) is null,
            $"runs as the service {name}, whose name is too long; give this service a shorter name");
        var mounts = service.Container.Mounts.Where(mount => !mount.ReadOnly).ToList();
        item.WarnIf(
            mounts.Exists(mount => mount is { Type: MountType.Volume, Source.Length: 0 }),
            "does not see the service's volumes without a name; give them names");
        item.WarnIf(
            service.Spec is { Replicas: > 1 } or { Mode: ServiceMode.Global }
            && mounts.Exists(mount => mount.Type != MountType.Tmpfs),
            "runs once, so it prepares the volumes of one replica or node only");
    }

    // The keys of a step complete the lists that it has from its service, and replace all other values.
    private static void Complete(ServiceSpec spec, Step step)
    {
        var (own, container) = (new ServiceSpec(step.Own.Spec) { Restart = null }, spec.Container);
        foreach (var (name, value) in step.Own.FileLabels)
            own.Container.Labels.TryAdd(name, value);
        if (own.NetworkMode.Length > 0)
            spec.Networks.Clear();
        else if (own.Networks.Count > 0)
            spec.NetworkMode = "";
        spec.MergeFrom(own);
        KeepLast(spec.Networks, network => network.Network);
        KeepLast(container.Mounts, mount => mount.Target);
        KeepLast(container.Secrets, secret => secret.Target);
        SecretEnvironment.Override(container, own.Container.Environment.Keys.Concat(step.Hook.Environment.Keys));
        foreach (var (name, value) in step.Hook.Environment)
            container.Environment[name] = value;
    }

    private static void KeepLast<T>(RepeatedField<T> items, Func<T, string> keyOf)
    {
        var kept = items.Reverse().DistinctBy(keyOf).Reverse().ToList();
        items.Clear();
        items.Add(kept);
    }

    /// <summary>Gives a derived service what its owner has through its name.</summary>
    public static void Share(StackDraft stack, string owner, string step, bool hasSameImage)
    {
        foreach (var called in stack.Spec.Services.Where(other => other.Allow?.Services.Contains(owner) == true))
            called.Allow.Services.Add(step);
        if (hasSameImage && stack.Builds.Find(build => build.Service == owner) is { } known)
            stack.Builds.Add(known with { Service = step });
        if (hasSameImage && stack.FromRegistry.Contains(owner))
            stack.FromRegistry.Add(step);
    }

    // A step reserves nothing, because during an update the old replicas still hold their reservations.
    private static ServiceSpec SpecOf(Step step, ServiceSpec owner, string name) => new ServiceSpec
    {
        Name = name, Replicas = 1, Container = ContainerOf(step, owner.Container), Platform = owner.Platform,
        Restart = new RestartPolicy { Condition = RestartCondition.OnFailure }, NetworkMode = owner.NetworkMode,
        Affinity = { new[] { SidecarLinks.OwnerIn(owner.NetworkMode) }.OfType<string>() },
        Constraints = { owner.Constraints }, Limits = owner.Limits?.Clone(), Egress = owner.Egress?.Clone(),
        Networks =
        {
            owner.Networks.Select(own => new NetworkAttachment { Network = own.Network, NetworkId = own.NetworkId }),
        },
    };

    private static ContainerSpec ContainerOf(Step step, ContainerSpec owner)
    {
        var (hook, isOwn) = (step.Hook, step.Image.Length == 0);
        var container = new ContainerSpec
        {
            Image = isOwn ? owner.Image : step.Image, PullPolicy = isOwn ? owner.PullPolicy : "",
            Command = { hook.Command }, CommandSet = hook.Command.Count > 0, Privileged = hook.Privileged,
            User = hook.User.Length > 0 || !isOwn ? hook.User : owner.User,
            WorkingDir = hook.WorkingDir.Length > 0 ? hook.WorkingDir : owner.WorkingDir,
            Environment = { owner.Environment }, Healthcheck = new Healthcheck { Test = { "NONE" } },
            Mounts = { owner.Mounts.Clone() }, Secrets = { owner.Secrets.Clone() }, ExtraHosts = { owner.ExtraHosts },
            Dns = { owner.Dns }, DnsSearch = { owner.DnsSearch }, DnsOptions = { owner.DnsOptions },
            Isolation = owner.Isolation, SecretEnvironment = { owner.SecretEnvironment },
        };
        if (owner.HasUmask)
            container.Umask = owner.Umask;
        // A new volume gets its first files from the service's image, and not from that of a step.
        foreach (var mount in container.Mounts.Where(mount => mount.Type == MountType.Volume && !isOwn))
            mount.NoCopy = true;
        return container;
    }

    private sealed record Step(Field Field, ServiceDraft Own)
    {
        public Hook Hook { get; } = new Hook();

        public string Image { get; set; } = "";
    }
}

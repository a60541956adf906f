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
    private static readonly Keys<Step> s_keys = StepKeys();

    public static void Read(Field list, ServiceDraft service)
    {
        var steps = HookReader.ItemsOf(list).ConvertAll(ReadStep);
        // Mounts, links and builds are complete only after the checks of the whole stack.
        service.Stack.AtLast(() => Add(steps, service));
    }

    private static Keys<Step> StepKeys()
    {
        var keys = HookReader.KeysOf<Step>("a step of pre_start", step => step.Hook);
        keys.Add("image", (f, step) => step.Image = ServiceReader.ReadImage(f));
        keys.Add("per_replica", (f, _) => f.RefuseIf(
            f.Flag() == true, "got true, but a step runs once for all replicas; use the entrypoint or post_start"));
        return keys;
    }

    private static Step ReadStep(Field item)
    {
        var step = new Step(item);
        s_keys.Read(item, step);
        item.RefuseIf(
            step is { Hook.Command.Count: 0, Image.Length: 0 } && (item.IsMapping || item.IsNull),
            "has neither command nor image; write one of them");
        return step;
    }

    private static void Add(List<Step> steps, ServiceDraft service)
    {
        var (stack, owner) = (service.Stack, service.Spec);
        var before = owner.DependsOn.Select(known => new Dependency(known) { Restart = false }).ToList();
        foreach (var (index, step) in steps.Index())
        {
            var spec = SpecOf(step, owner, StartSteps.NameOf(owner.Name, index + 1));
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

    // The service has these through its name, so the step needs them under its own.
    private static void Share(StackDraft stack, string owner, string step, bool hasSameImage)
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
        SecretEnvironment.Override(container, hook.Environment.Keys);
        foreach (var (name, value) in hook.Environment)
            container.Environment[name] = value;
        // A new volume gets its first files from the service's image, and not from that of a step.
        foreach (var mount in container.Mounts.Where(mount => mount.Type == MountType.Volume && !isOwn))
            mount.NoCopy = true;
        return container;
    }

    private sealed record Step(Field Field)
    {
        public Hook Hook { get; } = new Hook();

        public string Image { get; set; } = "";
    }
}

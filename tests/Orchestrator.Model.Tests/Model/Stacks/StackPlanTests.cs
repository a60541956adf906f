using Google.Protobuf.Reflection;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class StackPlanTests
{
    private readonly FakeCluster _cluster = new();

    public StackPlanTests()
    {
        _cluster.AddNode("a", labels: [KeyValuePair.Create("disk", "ssd")]);
        _cluster.Do(Specs.Put(Stack(Specs.Service("web", 2), Specs.Service("db"))));
        _cluster.Settle();
    }

    [Fact]
    public void A_new_stack_is_created_whole() => Assert.Equal(
        ["Create service web", "Create network default", "Create volume data"],
        Lines(Specs.Stack("new", Specs.Service("web")).With(s => s.Volumes.Add(new VolumeSpec { Name = "data" }))));

    [Fact]
    public void The_same_again_changes_nothing() =>
        Assert.Equal(["Unchanged service db", "Unchanged service web", "Unchanged network default"], Lines(Stack(Specs.Service("web", 2), Specs.Service("db"))));

    [Fact]
    public void New_settings_for_previews_are_a_change() => Assert.Contains(
        "Update settings x-orc-preview",
        Lines(Stack(Specs.Service("web", 2), Specs.Service("db")).With(s => s.Preview = new() { Outside = false })));

    [Fact]
    public void A_network_that_is_to_get_ipv6_is_no_unchanged_one() => Assert.Contains(
        "Update network default: enable_ipv6: false -> true", Lines(Stack(Specs.Service("web", 2), Specs.Service("db")).With(s => s.Networks[0].Ipv6 = true)));

    [Fact]
    public void What_the_container_sees_replaces_it() => Assert.Contains(
        "Replace service web: environment.MODE: added; image: app -> app2; replicas: 2 -> 3",
        Lines(Stack(Specs.Service("web", 3, "app2").With(s => s.Container.Environment["MODE"] = "fast"), Specs.Service("db"))));

    [Fact]
    public void The_rest_is_changed_in_place() => Assert.Contains(
        "Update service web: constraints: (none) -> node.labels.disk==ssd; ports: (none) -> 8080:80/tcp; replicas: 2 -> 5",
        Lines(Stack(Specs.Service("web", 5).With(s =>
        {
            s.Ports.Add(new PortSpec { Target = 80, Published = 8080 });
            s.Constraints.Add("node.labels.disk==ssd");
        }), Specs.Service("db"))));

    [Fact]
    public void A_constraint_that_moves_replicas_replaces_them() => Assert.Contains(
        "Replace service web: constraints: (none) -> node.hostname!=a",
        Lines(Stack(Specs.Service("web", 2).With(s => s.Constraints.Add("node.hostname!=a")), Specs.Service("db"))));

    [Fact]
    public void What_is_left_out_is_removed() => Assert.Equal(
        ["Remove service db", "Unchanged service web", "Create network back", "Remove network default"],
        Lines(new StackSpec
        {
            Name = "shop",
            Services = { Specs.Service("web", 2).With(s => s.Networks.Add(new NetworkAttachment { Network = "default" })) },
            Networks = { new NetworkSpec { Name = "back" } },
        }));

    /// <summary>If the plan ignored a field of the spec, users would not see that it changes.</summary>
    [Fact]
    public void Every_field_shows_when_it_changes()
    {
        var everything = new ServiceSpec
        {
            Name = "web",
            Replicas = 7,
            Container = new()
            {
                Image = "i", Entrypoint = { "e" }, EntrypointSet = true, Command = { "c" }, CommandSet = true, Environment = { ["K"] = "V" },
                WorkingDir = "/w", User = "u", Hostname = "h", Mounts = { new MountSpec { Target = "/m" } }, Healthcheck = new() { Test = { "CMD", "t" } },
                Probes = new() { Liveness = new() { Tcp = 1 } },
                StopSignal = "SIGINT", StopGracePeriodMs = 5, Labels = { ["K"] = "V" }, CapAdd = { "ALL" }, CapDrop = { "ALL" }, ReadOnly = true, Init = true,
                Privileged = true, Ulimits = { new Ulimit { Name = "nofile" } }, Sysctls = { ["K"] = "V" }, Devices = { new Device { Source = "/dev/a" } },
                GroupAdd = { "g" }, ShmSizeBytes = 1, ExtraHosts = { "a:1" }, Dns = { "d" }, DnsSearch = { "s" }, DnsOptions = { "o" },
                Umask = 7,
                SecurityOptions = { "no-new-privileges" }, Tty = true, StdinOpen = true, Domainname = "d", OomScoreAdj = 1, PidMode = "host", IpcMode = "host",
                PullPolicy = "never", Log = new() { MaxFiles = 2 }, Annotations = { ["K"] = "V" }, CgroupMode = "host", UtsMode = "host", DeviceRules = { "a *:* r" },
                Secrets = { new SecretMount { Source = "s", Target = "/s" } }, UnnamedVolumes = { "/v" }, Gpus = "all",
                VolumesFrom = { "a" }, GpuDriver = "nvidia", GpuCapabilities = { "video" },
            },
            Ports = { new PortSpec { Target = 1 } },
            Networks = { new NetworkAttachment { Network = "n" } },
            NetworkMode = "host",
            DependsOn = { new Dependency { Service = "s" } },
            Limits = new() { Pids = 1 },
            Reservations = new() { Pids = 1 },
            Constraints = { "node.id==a" },
            Restart = new(),
            Mode = ServiceMode.Global,
            Update = new(),
            Rollback = new(),
            Labels = { ["K"] = "V" },
            Platform = "linux/amd64",
            Spread = { "node.labels.zone" }, MaxReplicasPerNode = 1, Affinity = { "a" }, AntiAffinity = { "b" }, Strategy = PlacementStrategy.Binpack, Priority = 1,
            StableIdentity = true, FenceAfterMs = 1, VolumeOverlap = true, DrainMs = 1, Autoscale = new(),
            Job = new() { Cron = new() { Schedule = "@hourly" } },
            Http = { new HttpRoute { Host = "a", Path = "/", Port = 1 } },
            MinAvailable = 1, MinAvailablePercent = true, Preempts = true,
            DnsRoundRobin = true, PreferLocal = true, Sticky = true, Allow = new(),
        };
        everything.Container.PostStart.Add(new Hook());
        everything.Container.PreStop.Add(new Hook());
        everything.AutoUpdate = new AutoUpdate();
        (everything.Sleep, everything.StaysAwake) = (new SleepSpec(), true);
        (everything.Egress, everything.DemandedEgress) = (new EgressList(), new EgressList());
        everything.Container.Isolation = Isolation.User;
        everything.Container.SecretEnvironment["K"] = "V";
        var shown = ServiceFields.Differences(new ServiceSpec { Name = "web", Container = new() }, everything);
        // The two lists of platforms follow from the images, whose changes are shown. `raised` is part of the level.
        // `default_keys` marks the lines of other fields. Only replicas have `has_lease`.
        var fields = ServiceSpec.Descriptor.Fields.InDeclarationOrder().Count - 8
            + ContainerSpec.Descriptor.Fields.InDeclarationOrder().Count - 3;
        Assert.Equal(fields, shown.Count);
    }

    [Fact]
    public void A_value_that_may_be_secret_shows_only_that_it_changes()
    {
        var (before, after) = (Secretive("old"), Secretive("new").With(s => s.Container.Environment["ADDED"] = "s3cret-new"));
        before.Container.Environment["REMOVED"] = "s3cret-old";
        Assert.Equal(
            [
                "annotations.a: changed", "command: changed", "deploy.labels.auth: changed", "entrypoint: changed", "environment.ADDED: added", "environment.REMOVED: removed",
                "environment.URL: changed", "healthcheck.test: changed", "labels.auth: changed", "volumes./data.driver_opts.o: changed", "x-orc-probes.liveness.exec: changed",
                "x-orc-probes.readiness.http.headers.Authorization: changed", "x-orc-probes.readiness.http.path: changed",
            ], ServiceFields.Differences(before, after));
        Assert.DoesNotContain(ServiceFields.Differences(new ServiceSpec { Name = "web", Container = new() }, after), f => f.Contains("s3cret", StringComparison.Ordinal));
    }

    [Fact]
    public void Options_of_a_volume_that_may_hold_a_password_are_not_shown()
    {
        _cluster.Do(Specs.Put(Stack(Specs.Service("web")).With(s => s.Volumes.Add(Share("old")))));
        Assert.Contains("Update volume data: driver_opts.o: changed", Lines(Stack(Specs.Service("web")).With(s => s.Volumes.Add(Share("new")))));
        VolumeSpec Share(string version) => new() { Name = "data", DriverOptions = { ["type"] = "cifs", ["device"] = "//nas/data", ["o"] = $"password=s3cret-{version}" } };
    }

    [Fact]
    public void Every_resource_shows_when_it_changes()
    {
        foreach (var field in Resources.Descriptor.Fields.InDeclarationOrder())
        {
            var changed = new ServiceSpec { Name = "web", Container = new(), Limits = new() };
            if (field.IsMap)
                changed.Limits.Generic["gpu"] = 1;
            else
                field.Accessor.SetValue(changed.Limits, field.FieldType switch
                {
                    FieldType.String => "0",
                    FieldType.Int32 => 10,
                    _ => (object)10L,
                });
            var shown = ServiceFields.Differences(new ServiceSpec { Name = "web", Container = new() }, changed);
            Assert.Matches(@"^[\w.]+: \(none\) -> \d", Assert.Single(shown));
        }
    }

    [Fact]
    public void A_pull_policy_alone_replaces_nothing() => Assert.Contains(
        "Update service web: pull_policy: (none) -> never",
        Lines(Stack(Specs.Service("web", 2).With(s => s.Container.PullPolicy = "never"), Specs.Service("db"))));

    /// <summary>Returns a service with a password in every field that may contain one.</summary>
    private static ServiceSpec Secretive(string version)
    {
        var secret = $"s3cret-{version}";
        return new ServiceSpec
        {
            Name = "web",
            Labels = { ["auth"] = secret },
            Container = new()
            {
                Image = "app", Entrypoint = { "serve", secret }, EntrypointSet = true, Command = { "--password", secret }, CommandSet = true,
                Environment = { ["URL"] = $"postgres://shop:{secret}@db/shop" }, Labels = { ["auth"] = secret }, Annotations = { ["a"] = secret },
                Healthcheck = new() { Test = { "CMD", "ping", secret } },
                Mounts = { new MountSpec { Source = "data", Target = "/data", DriverOptions = { ["o"] = $"password={secret}" } } },
                Probes = new()
                {
                    Readiness = new() { Http = new() { Port = 80, Path = $"/ready?token={secret}", Headers = { ["Authorization"] = secret } } },
                    Liveness = new() { Exec = { "ping", secret } },
                },
            },
        };
    }

    private static StackSpec Stack(params IEnumerable<ServiceSpec> services) => Specs.Stack("shop", services);

    private List<string> Lines(StackSpec spec) => StackPlan.Compute(_cluster.State, spec)
        .Select(a => $"{a.Verb} {a.Kind} {a.Name}" + (a.Fields.Count > 0 ? ": " + string.Join("; ", a.Fields) : "")).ToList();
}

using Google.Protobuf.Reflection;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

/// <summary>Each field of a spec is either harmless, or needs a permit for a value that reaches beyond the stack. A new
/// field fails here until it is in one of the lists.</summary>
public sealed class SpecFieldTests
{
    // A field with a message is harmless in itself. The fields of that message are listed, too.
    private const string Harmless = """
        StackSpec: name services networks volumes secrets preview
        PreviewSettings: domain tls lives_ms without clean outside check
        ServiceSpec: replicas container ports networks depends_on limits reservations constraints restart labels
        ServiceSpec: platform update rollback mode spread max_replicas_per_node affinity anti_affinity strategy job http
        ServiceSpec: stable_identity fence_after_ms volume_overlap drain_ms autoscale min_available allow sticky
        ServiceSpec: min_available_percent dns_round_robin prefer_local image_platforms partner_platforms auto_update
        ContainerSpec: entrypoint entrypoint_set command command_set environment working_dir user mounts healthcheck
        ContainerSpec: stop_signal stop_grace_period_ms labels cap_drop read_only init ulimits devices group_add tty
        ContainerSpec: shm_size_bytes extra_hosts dns_search dns_options stdin_open domainname log annotations probes
        ContainerSpec: secrets unnamed_volumes volumes_from post_start pre_stop secret_environment umask
        ContainerSpec: gpu_driver gpu_capabilities
        Hook: command user working_dir environment
        Resources: nano_cpus memory_bytes pids memory_swap_bytes memory_reservation_bytes cpuset_cpus cpuset_mems
        MountSpec: target tmpfs_size_bytes tmpfs_mode create_host_path ephemeral no_copy shared tmpfs_options files
        PortSpec: target protocol_value mode host_ip name published_last allow
        NetworkAttachment: gateway_priority interface_name address hides_name
        NetworkSpec: labels internal external attachable encrypted ipv6
        VolumeSpec: name labels external_name ephemeral id standby no_backup shared
        MountSpec: no_backup shared_volume
        MountSpec: standby
        StandbyPolicy: max_loss_ms every_ms keep_ms
        SecretSpec: name kind labels template content version generate
        SecretMount: source kind target uid gid mode
        Callers: services
        Autoscale: min max cpu_percent memory_percent down_after_ms warmup_ms requests_per_second
        AutoUpdate: min_age_ms every_ms window time_zone zone rehearse
        ServiceSpec: sleep stays_awake egress demanded_egress raised
        ContainerSpec: isolation
        EgressList: allowed
        RaisedIsolation: written demanded
        SleepSpec: after_ms timeout_ms queue cpu_percent ignore with
        JobSpec: parallelism deadline_ms cron
        CronSpec: schedule time_zone zone overlap skip_missed keep
        ZoneRules: first_offset_s at_s offsets_s
        RolloutPolicy: parallelism delay_ms failure_action monitor_ms max_failure_ppm order progress_deadline_ms canary
        RolloutPolicy: canary_percent blue_green manual_promotion keep_old_ms runs_again
        RolloutPolicy: parallelism_percent default_keys is_unwritten
        ServiceSpec: default_keys has_lease
        StackSpec: defaults
        Ulimit: soft hard
        LogOptions: max_size_bytes max_files discards
        Device: target permissions
        Healthcheck: test interval_ms timeout_ms retries start_period_ms start_interval_ms
        Probes: startup readiness liveness
        Probe: http tcp grpc exec interval_ms timeout_ms failures successes initial_delay_ms
        HttpProbe: port path scheme headers status
        GrpcProbe: port service
        Dependency: service condition required restart
        RestartPolicy: condition delay_ms max_attempts window_ms is_unwritten
        HttpRoute: path port certificate ordered options options_port
        RouteOptions: match allow rate_limit redirect cors max_body_bytes basic_auth forward_auth strip_prefix rewrite
        RouteOptions: add_prefix request_headers response_headers hsts compress sticky scheme backend_tls error_page
        RateLimit: requests per_ms burst
        Replacement: pattern to
        RouteRedirect: url permanent
        CorsPolicy: origins methods headers expose credentials max_age_ms
        RouteSecret: name is_config
        BasicAuth: users realm user_header keep_header
        ForwardAuth: copy_headers
        HstsPolicy: max_age_ms subdomains preload
        StickyCookie: name max_age_ms same_site
        BackendTls: ca name
        """;

    // Each line has a field, the permit, and a value within the stack, a service, a container or a mount.
    private const string Guarded = """
        ServiceSpec.name host:api service 'name':'api','networks':[{'networkId':'shop_eu_default'}]
        ServiceSpec.network_mode namespace:network service 'networkMode':'host'
        ServiceSpec.priority priority service 'priority':1
        ServiceSpec.preempts priority service 'preempts':true
        Resources.cpu_shares priority service 'limits':{'cpuShares':2000}
        Resources.blkio_weight priority service 'limits':{'blkioWeight':1000}
        Resources.generic device:gpu service 'reservations':{'generic':{'gpu':1}}
        PortSpec.published_tcp_udp port:22 service 'ports':[{'published':22}]
        PortSpec.published_sctp port:22 service 'ports':[{'publishedSctp':22,'protocol':'SCTP'}]
        NetworkAttachment.network network:shop_eu_default service 'networks':[{'network':'eu_default'}]
        NetworkAttachment.network_id network:proxy service 'networks':[{'networkId':'proxy'}]
        NetworkAttachment.aliases host:github.com service 'networks':[{'networkId':'proxy','aliases':['github.com']}]
        ContainerSpec.hostname host:a.com service 'networks':[{'networkId':'proxy'}],'container':{'hostname':'a.com'}
        HttpRoute.host host:eu.example.com service 'http':[{'host':'eu.example.com','path':'/login'}]
        HttpRoute.host host:*.example.org service 'http':[{'host':'*.example.org'}]
        HttpRoute.certificate_version certificate:v1 service 'http':[{'certificateVersion':'v1'}]
        LogOptions.driver path:/dev/log container 'log':{'driver':'syslog'}
        LogOptions.driver_options url:a container 'log':{'driver':'syslog','driverOptions':{'syslog-address':'udp://a'}}
        RouteSecret.version secret:v1 service 'http':[{'options':{'basicAuth':{'users':{'version':'v1'}}}}]
        ForwardAuth.url url:localhost service 'http':[{'options':{'forwardAuth':{'url':'http://localhost:9'}}}]
        ContainerSpec.privileged privileged container 'privileged':true
        Hook.privileged privileged container 'postStart':[{'privileged':true}]
        Hook.privileged privileged container 'preStop':[{},{'privileged':true}]
        ContainerSpec.dns url:10.160.16.2 container 'dns':['1.1.1.1','10.160.16.2']
        ContainerSpec.dns url:0177.0.0.1 container 'dns':['0177.0.0.1']
        ContainerSpec.dns url:::ffff:127.0.0.1 container 'dns':['::ffff:127.0.0.1']
        ContainerSpec.cap_add cap:SYS_ADMIN container 'capAdd':['SYS_ADMIN']
        ContainerSpec.sysctls privileged container 'sysctls':{'net./../kernel/core_pattern':'x'}
        ContainerSpec.security_options unconfined container 'securityOptions':['seccomp={}']
        ContainerSpec.oom_score_adj priority container 'oomScoreAdj':-1
        ContainerSpec.pid_mode namespace:pid container 'pidMode':'container:abc'
        ContainerSpec.ipc_mode namespace:ipc container 'ipcMode':'host'
        ContainerSpec.uts_mode namespace:uts container 'utsMode':'host'
        ContainerSpec.cgroup_mode namespace:cgroup container 'cgroupMode':'host'
        ContainerSpec.device_rules device:a container 'deviceRules':['a']
        ContainerSpec.gpus device:gpu container 'gpus':'all'
        Device.source device:/dev/sda container 'devices':[{'source':'/dev/sda'}]
        Ulimit.name priority container 'ulimits':[{'name':'rtprio'}]
        SecretMount.version secret:v1 container 'secrets':[{'version':'v1'}]
        MountSpec.type path:/ mount 'type':7,'source':'/'
        MountSpec.read_only read-path:/etc mount 'type':'BIND','source':'/etc','readOnly':true
        MountSpec.subpath path:/srv/../etc mount 'type':'BIND','source':'/srv','subpath':'../etc'
        MountSpec.propagation privileged mount 'propagation':'rshared'
        MountSpec.propagation privileged mount 'propagation':'rw','readOnly':true
        ServiceSpec.name host:api-1 service 'name':'api-1','networks':[{'networkId':'shop_eu_default'}]
        MountSpec.source volume:shop_eu_data mount 'source':'eu_data'
        MountSpec.external volume:data mount 'source':'data','external':true
        MountSpec.volume_id volume:shop_{{.Service.Name}} mount 'source':'a','volumeId':'shop_{{.Service.Name}}'
        MountSpec.kept_volumes volume:bank_data mount 'source':'a','keptVolumes':{'1':'bank_data'}
        MountSpec.driver_options path:/ mount 'driverOptions':{'type':'tmpfs','o':'size=1m,rbind','device':'/'}
        MountSpec.driver_options privileged mount 'driverOptions':{'type':'nfs','o':'{{.Service.Name}}'}
        SentFiles.path read-path:/etc mount 'type':1,'source':'/etc','readOnly':true,'files':{'path':'/etc'}
        SentFiles.delivery path:/etc/cron.d mount 'files':{'path':'/etc/cron.d','delivery':3}
        SentFiles.version secret:v1 mount 'files':{'version':'v1'}
        VolumeSpec.driver_options mount:ext4:/a stack 'volumes':[{'driverOptions':{'type':'ext4','device':'/a'}}]
        NetworkSpec.name network:shop_eu_new stack 'networks':[{'name':'eu_new'}]
        NetworkSpec.id network:proxy stack 'networks':[{'id':'proxy'}]
        NetworkSpec.subnet subnet:8.8.8.0/24 stack 'networks':[{'subnet':'8.8.8.0/24'}]
        NetworkSpec.ipv6_subnet subnet:2001:db8::/64 stack 'networks':[{'ipv6Subnet':'2001:db8::/64'}]
        SecretSpec.external_name secret:acme-dns stack 'secrets':[{'externalName':'acme-dns'}]
        """;

    // These depend on the images of the nodes. PolicyTests and DeliveryTests check them with real servers.
    private static readonly string[] s_images =
        ["ContainerSpec.image", "ContainerSpec.image_digest", "ContainerSpec.pull_policy"];

    public static TheoryData<string> Cases { get; } = [.. Guarded.Split('\n')];

    [Fact]
    public void Each_field_of_a_spec_is_classified()
    {
        var harmless = Harmless.Split('\n').Select(line => line.Split(": "))
            .SelectMany(line => line[1].Split(' ').Select(name => $"{line[0]}.{name}"));
        var guarded = Guarded.Split('\n').Select(line => line.Split(' ')[0]).Distinct();

        Assert.Equal(
            FieldsOf(StackSpec.Descriptor).Distinct().Order(), harmless.Concat(guarded).Concat(s_images).Order());
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_value_that_reaches_beyond_the_stack_needs_its_permit(string line)
    {
        var (permit, place, json) = line.Split(' ') is [_, var a, var b, var c] ? (a, b, c) : default;

        var need = NeedsOf(place, json).First(need => need.Permit == permit);

        Assert.Null(Permits.FindError(permit));
        Assert.True(Permits.Allow([permit], need));
        Assert.False(Permits.Allow(["path:/srv/*", "volume:shop_x*", "cap:CHOWN"], need));
    }

    [Theory]
    [InlineData(
        "service", "'ports':[{'published':8080}],'http':[{'host':'a.example.com'}],'networks':[{'network':'a'}]")]
    [InlineData("container", "'securityOptions':['no-new-privileges:true'],'sysctls':{'net.core.somaxconn':'9'}")]
    [InlineData("container", "'pidMode':'service:db','ulimits':[{'name':'nofile'}],'capDrop':['ALL']")]
    [InlineData("container", "'dns':['9.9.9.9','2620:fe::fe']")]
    [InlineData("mount", "'source':'data','driverOptions':{'type':'tmpfs','device':'tmpfs','o':'size=1m,uid=5'}")]
    public void Usual_values_need_no_permit(string place, string json) => Assert.Empty(NeedsOf(place, json));

    private static List<Need> NeedsOf(string place, string json)
    {
        json = place == "mount" ? $"'mounts':[{{{json}}}]" : json;
        json = place is "mount" or "container" ? $"'container':{{{json}}}" : json;
        json = place != "stack" ? $"'services':[{{'container':{{}},{json}}}]" : json;
        var cluster = new FakeCluster();
        var other = Specs.Stack("shop_eu", Specs.Service("api").Route("eu.example.com")).WithSecret("api", "key", "v1");
        cluster.Do(Specs.Put(other));
        var spec = StackSpec.Parser.ParseJson($"{{'name':'shop',{json}}}".Replace('\'', '"'));
        return [.. new StackNeeds(cluster.State, spec).Find()];
    }

    private static IEnumerable<string> FieldsOf(MessageDescriptor type) => type.Fields.InDeclarationOrder().SelectMany(
        field => (field is { FieldType: FieldType.Message, IsMap: false } ? FieldsOf(field.MessageType) : [])
            .Append($"{type.Name}.{field.Name}"));
}

using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

/// <summary>Lists what a preview does with each field of a spec. A new field fails here until it has a treatment.
/// </summary>
public sealed class PreviewFieldTests
{
    private const string Host = "shop.test";

    // kept: the value is harmless.             searched: it is kept, with a warning for a host of production.
    // rewritten: it gets the preview's hosts.  renamed: its keys get a prefix.
    // replaced: it is removed, or gets a value of the preview. This holds for all fields of such a message.
    // limited: only some values are replaced or refused, which the other tests of previews show.
    private const string Table = """
        limited StackSpec: name
        kept StackSpec: defaults
        kept ServiceSpec: default_keys has_lease
        kept PreviewSettings: domain tls lives_ms clean outside check
        replaced PreviewSettings: without
        kept ServiceSpec: name constraints platform spread max_replicas_per_node affinity anti_affinity strategy
        kept ServiceSpec: stable_identity fence_after_ms volume_overlap drain_ms dns_round_robin prefer_local sticky
        kept ServiceSpec: image_platforms partner_platforms stays_awake
        replaced ServiceSpec: update rollback autoscale auto_update priority preempts min_available
        replaced ServiceSpec: min_available_percent
        limited ServiceSpec: replicas mode network_mode
        renamed ServiceSpec: labels
        rewritten ContainerSpec: entrypoint command environment extra_hosts secret_environment
        searched ContainerSpec: hostname domainname working_dir dns_search annotations
        renamed ContainerSpec: labels
        kept ContainerSpec: entrypoint_set command_set user stop_signal stop_grace_period_ms cap_drop read_only init
        kept ContainerSpec: group_add shm_size_bytes dns dns_options tty stdin_open pull_policy unnamed_volumes
        kept ContainerSpec: volumes_from isolation
        limited ContainerSpec: image image_digest cap_add sysctls security_options oom_score_adj pid_mode ipc_mode
        limited ContainerSpec: cgroup_mode uts_mode
        refused ContainerSpec: privileged devices device_rules gpus
        kept ContainerSpec: gpu_driver gpu_capabilities
        rewritten Hook: command environment
        searched Hook: working_dir
        kept Hook: user
        refused Hook: privileged
        rewritten Healthcheck: test
        kept Healthcheck: interval_ms timeout_ms retries start_period_ms start_interval_ms
        rewritten Probe: exec
        kept Probe: tcp interval_ms timeout_ms failures successes initial_delay_ms
        rewritten HttpProbe: path headers
        kept HttpProbe: port scheme status
        kept GrpcProbe: port service
        limited Ulimit: name
        kept Ulimit: soft hard
        kept LogOptions: max_size_bytes max_files discards
        replaced LogOptions: driver driver_options
        kept Resources: nano_cpus memory_bytes pids memory_swap_bytes memory_reservation_bytes cpuset_cpus cpuset_mems
        limited Resources: cpu_shares blkio_weight generic
        searched MountSpec: target
        kept MountSpec: read_only tmpfs_size_bytes tmpfs_mode tmpfs_options no_copy no_backup
        replaced MountSpec: external driver_options ephemeral volume_id kept_volumes standby shared_volume
        limited MountSpec: type source subpath create_host_path propagation shared
        limited SentFiles: path delivery version
        kept VolumeSpec: name no_backup
        replaced VolumeSpec: external_name driver_options ephemeral id standby shared
        renamed VolumeSpec: labels
        kept PortSpec: target protocol_value host_ip name allow
        limited PortSpec: published_tcp_udp published_sctp published_last mode
        kept NetworkAttachment: network gateway_priority interface_name hides_name
        kept ContainerSpec: umask
        rewritten NetworkAttachment: aliases
        replaced NetworkAttachment: network_id address
        kept NetworkSpec: name internal encrypted ipv6
        replaced NetworkSpec: id subnet ipv6_subnet external attachable
        renamed NetworkSpec: labels
        kept SecretSpec: name kind generate
        limited SecretSpec: external_name template content version
        renamed SecretSpec: labels
        kept SecretMount: source kind target uid gid mode
        limited SecretMount: version
        kept Callers: services
        kept EgressList: allowed
        kept RaisedIsolation: written demanded
        kept SleepSpec: after_ms timeout_ms queue cpu_percent ignore
        limited SleepSpec: with
        kept JobSpec: parallelism deadline_ms
        replaced JobSpec: cron
        kept Dependency: service condition required restart
        kept RestartPolicy: condition delay_ms max_attempts window_ms is_unwritten
        replaced HttpRoute: host
        kept HttpRoute: path port options_port
        limited HttpRoute: certificate certificate_version ordered
        kept RouteOptions: match allow max_body_bytes strip_prefix compress scheme error_page
        searched RouteOptions: add_prefix
        rewritten RouteOptions: request_headers response_headers
        replaced RouteOptions: basic_auth
        limited ForwardAuth: url copy_headers
        limited Replacement: pattern to
        kept RouteRedirect: permanent
        kept RateLimit: requests per_ms burst
        rewritten CorsPolicy: origins
        kept CorsPolicy: methods headers expose credentials max_age_ms
        kept HstsPolicy: max_age_ms subdomains preload
        kept StickyCookie: name max_age_ms same_site
        kept BackendTls: name
        kept RouteSecret: name version is_config
        """;

    private static readonly Dictionary<string, string> Treatments = (
        from line in Table.Split('\n')
        let words = line.Split(' ')
        from name in words.Skip(2)
        select ($"{words[1].TrimEnd(':')}.{name}", words[0])).ToDictionary();

    [Fact]
    public void Each_field_of_a_spec_has_a_treatment() => Assert.Equal(
        Treatments.Keys.Order(), PathsIn(StackSpec.Descriptor).Select(path => NameOf(path[^1])).Distinct().Order());

    [Fact]
    public void A_preview_treats_each_field_as_listed() => Assert.All(PathsIn(StackSpec.Descriptor), path =>
    {
        if (Treatments.GetValueOrDefault(NameOf(path[^1])) is not (null or "limited") and var treatment)
            Assert.Equal((NameOf(path[^1]), treatment), (NameOf(path[^1]), Observe(path)));
    });

    private static string Observe(FieldDescriptor[] path)
    {
        var file = Specs.Stack("shop.pr-1", Specs.Service("web").Route(Host));
        Fill(path[..^1].Aggregate((IMessage)file, Enter), path[^1]);
        var preview = PreviewSpec.Of(file);
        var (before, after) = (Read(file, path), Read(preview.Spec, path));
        if (PreviewRules.Errors(preview.Spec).Count > 0)
            return "refused";
        if (before == after)
            return preview.Notes.Any(note => note.Contains($"still names {Host}")) ? "searched" : "kept";
        if (preview.Rewrites.Count > 0)
            return "rewritten";
        return after.Contains("orc.preview.label.key") ? "renamed" : "replaced";
    }

    private static string Read(StackSpec spec, FieldDescriptor[] path) =>
        $"{path[^1].Accessor.GetValue(path[..^1].Aggregate((IMessage)spec, Enter))}";

    private static IMessage Enter(IMessage message, FieldDescriptor field)
    {
        if (field.Accessor.GetValue(message) is null or IList { Count: 0 })
            Fill(message, field);
        var value = field.Accessor.GetValue(message);
        return (IMessage)(value is IList list ? list[0]! : value);
    }

    private static void Fill(IMessage message, FieldDescriptor field)
    {
        var value = field.Accessor.GetValue(message);
        if (value is IDictionary map)
            map[field.MessageType.Fields[1].FieldType == FieldType.String ? "key" : 1] = Host;
        else if (value is IList list)
            list.Add(SampleOf(field));
        else
            field.Accessor.SetValue(message, SampleOf(field));
    }

    private static object SampleOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => field.MessageType.Parser.ParseFrom(ByteString.Empty),
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, 1),
        FieldType.String => Host,
        FieldType.Bool => true,
        FieldType.Int64 => 7L,
        FieldType.UInt32 => 7U,
        _ => 7,
    };

    private static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";

    private static IEnumerable<FieldDescriptor[]> PathsIn(MessageDescriptor type) =>
        from field in type.Fields.InDeclarationOrder()
        let isWhole = field.FieldType != FieldType.Message || field.IsMap || Treatments.ContainsKey(NameOf(field))
        from rest in isWhole ? [[]] : PathsIn(field.MessageType)
        select rest.Prepend(field).ToArray();
}

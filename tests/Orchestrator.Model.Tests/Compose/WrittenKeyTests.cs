using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>A key is ignored only if no service could tell the difference.</summary>
public sealed class WrittenKeyTests
{
    private const string Tpu = "deploy: {resources: {reservations: {devices: [{capabilities: [tpu], count: 1}]}}}";
    private const string Gateway = "{ipam: {config: [{subnet: 172.30.0.0/24, gateway: 172.30.0.1}]}}";

    [Theory]
    [InlineData("volumes: ['/a:/a:readonly']", "volumes[0]"), InlineData("volumes: ['/a:/a:ro,noexec']", "volumes[0]")]
    [InlineData("volumes: [{type: tmpfs, target: /a, tmpfs: {mode: 1777}}]", "volumes[0].tmpfs.mode")]
    [InlineData("configs: [{source: c, mode: 400}]", "configs[0].mode")]
    [InlineData("configs: [{source: c, mode: 500}]", "configs[0].mode")]
    [InlineData("command: migrate && serve", "command"), InlineData("entrypoint: serve >/log", "entrypoint")]
    [InlineData("post_start: [{command: a | b}]", "post_start[0].command")]
    [InlineData("logging: {driver: fluentd}", "logging.driver")]
    [InlineData("oom_kill_disable: true", "oom_kill_disable"), InlineData("cpu_rt_runtime: 400ms", "cpu_rt_runtime")]
    [InlineData("external_links: ['mysql:db']", "external_links[0]")]
    [InlineData("build: {ulimits: {nofile: 9}}", "build.ulimits")]
    [InlineData("network_mode: host, ports: ['8080:80']", "network_mode")]
    [InlineData("network_mode: host, ports: ['127.0.0.1:80:80']", "network_mode")]
    [InlineData(Tpu, "deploy.resources.reservations.devices[0]")]
    public void A_key_of_a_service_that_cannot_work_is_refused(string keys, string field) =>
        Assert.Equal($"services.app.{field}", Assert.Single(Load(keys).Errors).Field);

    [Theory]
    [InlineData("{name: n, external: true, internal: true}", "internal")]
    [InlineData("{name: n, external: true, driver_opts: {encrypted: ''}}", "driver_opts")]
    [InlineData("{driver_opts: {com.docker.network.bridge.enable_icc: 'false'}}", "enable_icc")]
    [InlineData("{driver_opts: {com.docker.network.bridge.enable_ip_masquerade: 0}}", "enable_ip_masquerade")]
    [InlineData("{driver_opts: {com.docker.network.container_iface_prefix: net}}", "container_iface_prefix")]
    [InlineData(Gateway, "gateway"), InlineData("{ipam: {config: [{subnet: 172.30.0.0/29}]}}", "subnet")]
    public void A_key_of_a_network_that_cannot_work_is_refused(string network, string key) => Assert.EndsWith(
        key, Assert.Single(Load("environment: {TRUSTED: '172.30.0.1,172.30.0.0/29'}", network).Errors).Field);

    [Theory]
    [InlineData("volumes: ['/a:/a:ro,z,nocopy']"), InlineData("command: sh -c 'migrate && serve'")]
    [InlineData("command: serve --db=pg://db/shop?a=1&b=2")]
    [InlineData("oom_kill_disable: false, cpu_rt_runtime: 0, external_links: [mysql]")]
    [InlineData("network_mode: host, ports: ['80:80']"), InlineData($"{Tpu}, devices: [/dev/nvidia0]")]
    [InlineData("environment: {PEER: 172.30.0.12}", Gateway)]
    [InlineData("init: true", "{name: n, external: true, driver: bridge, internal: false}")]
    [InlineData("init: true", "{driver_opts: {com.docker.network.bridge.enable_icc: 'true'}}")]
    public void A_key_that_changes_nothing_passes(string keys, string network = "{}") =>
        Assert.Empty(Load(keys, network).Errors);

    [Theory, InlineData("256", 256), InlineData("420", 420), InlineData("0400", 256), InlineData("'400'", 256)]
    public void A_mode_is_octal_or_as_Docker_Compose_prints_it(string written, int mode) => Assert.Equal(
        mode, Load($"configs: [{{source: c, mode: {written}}}]").Spec!.Services[0].Container.Secrets[0].Mode);

    [Fact]
    public void The_log_driver_none_reaches_the_spec()
    {
        var result = Load("logging: {driver: none}");

        Assert.Empty(result.Warnings);
        Assert.True(result.Spec!.Services[0].Container.Log.Discards);
    }

    private static ComposeResult Load(string keys, string network = "{}") => ComposeFiles.Of((
        "compose.yaml",
        $"services: {{app: {{image: a, {keys}}}}}\nnetworks: {{default: {network}}}\nconfigs: {{c: {{content: a}}}}"))
        .Load();
}

using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Loading;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Templating;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Translates requests without an agent.</summary>
[AfterGate]
public sealed class RequestTests
{
    private const string Container = """
        {"image": "web", "Cmd": "run", "Env": ["A=1", "A=2"], "StopTimeout": 3, "ExposedPorts": {"53/udp": {}},
         "Healthcheck": {"Interval": 1000000000}, "NetworkingConfig": {"EndpointsConfig": {"a": {"Aliases": ["b"]}}},
         "HostConfig": {"Binds": ["data:/data:ro"], "PortBindings": {"80/tcp": [{"HostPort": "8080"}]},
           "PublishAllPorts": true, "CpuQuota": 50000, "MemorySwappiness": -1, "CgroupParent": "mine",
           "Mounts": [{"Type": "bind", "Source": "/a", "Target": "/a", "BindOptions": {"NonRecursive": true}}]}}
        """;

    private const string Service = """
        {"Name": "shop_web", "Labels": {"com.docker.stack.namespace": "shop"}, "Mode": {"Replicated": {"Replicas": 2}},
         "UpdateConfig": {"Parallelism": 2, "Order": "start-first", "MaxFailureRatio": 0.25},
         "EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 8080}]},
         "TaskTemplate": {"Resources": {"Limits": {"NanoCPUs": 500000000, "MemoryBytes": 67108864}},
           "RestartPolicy": {"Condition": "on-failure", "MaxAttempts": 3},
           "Placement": {"Constraints": ["node.labels.zone == a"]},
           "Networks": [{"Target": "shop_back", "Aliases": ["web"]}],
           "ContainerSpec": {"Image": "web:1", "Args": ["echo", "$HOME"], "Env": ["A=ü😀"], "Hosts": ["10.0.0.1 db"],
             "Healthcheck": {"Test": ["CMD", "true"], "Interval": 1000000000},
             "Secrets": [{"SecretName": "key", "File": {"Name": "key", "UID": "7", "GID": "0", "Mode": 256}}],
             "Mounts": [{"Type": "volume", "Source": "shop_data", "Target": "/data"}]}}}
        """;

    private const string SameAsFile = """
        services:
          web:
            image: web:1
            command: [echo, $$HOME]
            environment: {A: ü😀}
            extra_hosts: ["db:10.0.0.1"]
            healthcheck: {test: [CMD, "true"], interval: 1s}
            ports: ["8080:80"]
            networks: [back]
            volumes: ["data:/data"]
            secrets: [{source: key, uid: "7", mode: 0400}]
            deploy:
              replicas: 2
              update_config: {parallelism: 2, order: start-first, max_failure_ratio: 0.25}
              restart_policy: {condition: on-failure, max_attempts: 3}
              placement: {constraints: [node.labels.zone == a]}
              resources: {limits: {cpus: 0.5, memory: 64M}}
        networks: {back: {}}
        volumes: {data: {}}
        secrets: {key: {external: true}}
        """;

    [Fact]
    public void A_container_gets_its_settings_and_a_warning_for_each_other_field()
    {
        var body = Parse(Container);

        var spec = ReadContainer(body);

        Assert.Equal(("a", "2", 500_000_000), (spec.Network, spec.Container.Environment["A"], spec.Limits.NanoCpus));
        Assert.Equal([(80, 8080), (53, 0)], spec.Ports.Select(port => (port.Target, port.Published)));
        Assert.Equal(
            ["HostConfig.CgroupParent", "HostConfig.Mounts[0].BindOptions.NonRecursive"], body.FindUnread().Order());
    }

    [Fact]
    public void A_service_equals_that_of_its_compose_file_also_after_an_inspection()
    {
        var expected = ComposeLoader.Load(
            "a.yaml", "/", path => path.EndsWith("a.yaml", StringComparison.Ordinal)
                ? new MemoryStream(Encoding.UTF8.GetBytes(SameAsFile)) : null,
            new Dictionary<string, string>(), "shop").Spec!;

        var shown = Parse(ServiceJson.ShowSpec(expected, expected.Services[0]).ToJsonString());

        Assert.Equal(expected, ReadService(Parse(Service)));
        Assert.Equal(expected, ReadService(shown));
        Assert.Empty(shown.FindUnread());
    }

    [Theory]
    [InlineData("\"Replicas\": 2", "\"Replicas\": 5", true)]
    [InlineData("web:1", "web:2", false)]
    [InlineData("\"Type\": \"volume\", \"Source\": \"shop_data\"", "\"Type\": \"bind\", \"Source\": \"/\"", false)]
    [InlineData("{\"Name\": \"shop_web\",", "{\"Name\": \"shop_web\", \"tasktemplate\": {},", false)]
    [InlineData("\"Hosts\"", "\"Mount\u017f\": [{\"Target\": \"/a\"}], \"Hosts\"", false)]
    [InlineData("{", "[", false)]
    public void A_sent_spec_is_shown_only_if_it_means_the_service(string part, string other, bool isShown)
    {
        var spec = ReadService(Parse(Service));
        var stack = new Stack { Name = "shop", Spec = spec, DockerSpecs = { ["web"] = Service.Replace(part, other) } };
        var service = new Model.Service { Stack = "shop", Name = "web", Spec = spec.Services[0] };

        var shown = SentService.Find(
            service, new KnownStacks([stack]), [new Network { Id = "shop_back", Stack = "shop", Name = "back" }]);

        Assert.Equal(isShown ? 2 : null, (int?)shown?["Mode"]!["Replicated"]!["Replicas"]);
        Assert.Equal(isShown ? "vip" : null, (string?)shown?["EndpointSpec"]!["Mode"]);
    }

    [Theory]
    [InlineData(null, "Tool.x")]
    [InlineData("true", "tool-x_Tool.x")]
    public void A_service_outside_of_stacks_has_its_own_name_unless_an_earlier_release_made_it(string? mark,
        string name)
    {
        var earlier = new ServiceSpec { Name = "Tool.x", Labels = { [SwarmNames.AloneLabel] = mark ?? "" } };
        Stack[] stacks = mark is null ? [] : [new Stack { Name = "tool-x",
            Spec = new StackSpec { Services = { earlier } } }];
        var body = Parse("""{"Name": "Tool.x", "TaskTemplate": {"ContainerSpec": {"Image": "web"}}}""");

        var spec = new ServiceRequest(body, [], new KnownStacks(stacks)).Load("").Spec;

        Assert.Equal(name, new TemplateValues(spec.Name, "Tool.x", spec.Services[0], 1).Fill("{{.Service.Name}}"));
    }

    [Theory]
    [InlineData("ngnix", RegistryFailure.Unauthorized, "UNAUTHORIZED", "pull access denied for ngnix, ")]
    [InlineData("nginx:0", RegistryFailure.NotFound, "MANIFEST_UNKNOWN", "manifest for nginx:0 not found")]
    [InlineData("nginx", RegistryFailure.Unauthorized, null, null)]
    [InlineData("registry.test/app", RegistryFailure.Unauthorized, "UNAUTHORIZED", null)]
    public void A_missing_image_has_Dockers_status_and_words(string image, RegistryFailure kind, string? code,
        string? words)
    {
        var failure = new RegistryException(kind, ImageReference.Parse(image), null, "cause") { Code = code };

        var refusal = DockerException.OfPull(failure);

        Assert.Equal(words is null ? null : 404, (int?)refusal?.Status);
        Assert.StartsWith(words ?? "", refusal?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_refusal_without_a_field_begins_with_its_message()
    {
        var body = Parse("""{"Name": "a b", "TaskTemplate": {"ContainerSpec": {"Image": "web"}}}""");

        var refusal = DockerException.Of(Assert.ThrowsAny<Exception>(() => ReadService(body)))!;

        Assert.StartsWith(
            "rpc error: code = InvalidArgument desc = the stack name is \"a b\"", refusal.Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_wrong_value_in_any_field_is_accepted_or_refused_as_the_clients_fault(bool isService)
    {
        string[] values =
            ["null", "-5", "1e99", "9223372036854775807", "true", "\"\"", "\":/\\u0000\"", "[null]", "{}"];
        var body = JsonNode.Parse(isService ? Service : Container)!;
        foreach (var place in Enumerable.Range(1, Walk(body).Count() - 1))
            foreach (var value in values)
            {
                var changed = body.DeepClone();
                Walk(changed).ElementAt(place).ReplaceWith(JsonNode.Parse(value));
                var request = Parse(changed.ToJsonString());
                var failure = Record.Exception(() => isService ? ReadService(request) : (object)ReadContainer(request));
                Assert.True(failure is null || DockerException.Of(
                    failure) is { Status: < HttpStatusCode.InternalServerError }, $"{failure}\n{changed}");
            }
    }

    [Fact]
    public void A_job_is_shown_with_the_numbers_that_its_client_has_left_out()
    {
        const string sent = """
            {"Name": "once", "Mode": {"ReplicatedJob": {}}, "TaskTemplate": {"ContainerSpec": {"Image": "web:1"}}}
            """;
        var stack = new Stack { Name = "once", Spec = ReadService(Parse(sent)), DockerSpecs = { ["once"] = sent } };
        var service = new Model.Service { Stack = "once", Name = "once", Spec = stack.Spec.Services[0] };

        var job = SentService.Find(service, new KnownStacks([stack]), [])!["Mode"]!["ReplicatedJob"]!;

        Assert.Equal((1, 1), ((int?)job["MaxConcurrent"], (int?)job["TotalCompletions"]));
    }

    [Theory, InlineData(false, "rollback_completed"), InlineData(true, null)]
    public void An_update_ends_the_status_of_an_earlier_rollback(bool isUpdated, string? state)
    {
        var stack = new Stack { Name = "shop", Spec = ReadService(Parse(Service)) };
        var service = new Model.Service
        {
            Stack = "shop", Name = "web", Spec = stack.Spec.Services[0],
            History = { new ServiceVersion { Spec = stack.Spec.Services[0] } },
            Rollout = new Rollout { RolledBack = 2, State = RolloutState.RolloutComplete },
        };
        stack.DockerSpecs["web"] = SentService.Keep(Parse(Service), isUpdated ? service : null, isChanged: false);
        var network = new Network { Id = "shop_back", Stack = "shop", Name = "back" };

        var shown = ServiceJson.Show(new ServiceStatus { Service = service }, new KnownStacks([stack]), [network]);

        Assert.Equal(state, (string?)shown["UpdateStatus"]?["State"]);
    }

    [Fact]
    public void The_mode_of_a_service_is_shown_in_the_spelling_of_docker()
    {
        const string sent = """{"Name":"all","Mode":{"global":{}},"TaskTemplate":{"ContainerSpec":{"Image":"a:1"}}}""";
        var stack = new Stack { Name = "all", Spec = ReadService(Parse(sent)), DockerSpecs = { ["all"] = sent } };
        var service = new Model.Service { Stack = "all", Name = "all", Spec = stack.Spec.Services[0] };

        Assert.NotNull(SentService.Find(service, new KnownStacks([stack]), [])!["Mode"]!["Global"]);
    }

    [Fact]
    public void A_worker_lacks_the_field_of_managers() =>
        Assert.False(NodeJson.Show(new Model.Node(), new GetClusterInfoResponse()).ContainsKey("ManagerStatus"));

    private static IEnumerable<JsonNode> Walk(JsonNode? node) => node switch
    {
        JsonObject fields => fields.SelectMany(field => Walk(field.Value)).Prepend(node),
        JsonArray items => items.SelectMany(Walk).Prepend(node),
        _ => [node!],
    };

    private static RequestJson Parse(string text) => RequestJson.Parse(Encoding.UTF8.GetBytes(text));

    private static LocalSpec ReadContainer(RequestJson body) =>
        new CreateRequest(body, new() { Os = "linux", Architecture = "amd64", RootFs = new() { DiffIds = [] } }, name =>
            name).ToSpec();

    private static StackSpec ReadService(RequestJson body) =>
        new ServiceRequest(body, [new() { Id = "shop_back", Stack = "shop", Name = "back" }], new([])).Load("").Spec;
}

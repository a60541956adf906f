using System.Text.Json.Nodes;
using Orchestrator.Tests.DockerApi;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Compares the refusals, statistics and tasks of an agent with those of the real Docker Engine.</summary>
public sealed class DockerAnswerTests
{
    private const string Once = """ "RestartPolicy":{"Condition":"none"} """, Sleep = """ "Args":["sleep","999"] """;

    // Each task is listed with its desired state, its state, and the first words of its error.
    private static readonly (string Mode, string Container, string Task, string[] Tasks)[] Services =
    [
        ("Replicated", Sleep, """ "Networks":[{"Target":"mesh"}] """, ["running running attached"]),
        ("Global", Sleep, Once, ["running running"]),
        ("Replicated", """ "Args":["true"] """, Once, ["shutdown complete"]),
        ("Replicated", """ "Args":["absent"] """, Once, ["shutdown failed starting container failed"]),
        ("ReplicatedJob", """ "Args":["true"] """, Once, ["complete complete"]),
        ("ReplicatedJob", Sleep, Once, ["complete running"]),
        ("Replicated", Sleep, """ "Placement":{"Constraints":["node.labels.a==b"]} """,
            ["running pending no suitable node ("]),
        ("Replicated", """ "Args":["false"] """, """ "RestartPolicy":{"Delay":1000000000000} """,
            ["ready ready", "shutdown failed task: non-zero exit (1)"]),
        ("Replicated", Sleep + ""","Healthcheck":{"Test":["CMD","false"],"Interval":1000000000000}""", Once,
            ["running starting"]),
        ("Replicated", Sleep + ""","Healthcheck":{"Test":["CMD","false"],"Interval":1000000000}""", Once,
            ["shutdown failed task: non-zero exit (137): dockerexec: unhealthy container"]),
    ];

    [Fact, Slow(Part.Peers)]
    public async Task Both_engines_refuse_bad_requests_as_the_tables_say()
    {
        await using var peer = new DockerPeer();
        var differences = new List<string>();

        await peer.RunAsync("alone");
        foreach (var table in RefusalTable.OfOneMachine.Concat(["paused", "registries"]))
            differences.AddRange(await CompareAsync(peer, table));
        await peer.RunAsync("swarm");
        differences.AddRange(await CompareAsync(peer, "swarm"));

        Assert.True(differences is [], string.Join('\n', differences));
    }

    [Fact, Slow(Part.Peers)]
    public async Task Statistics_have_all_fields_of_Docker()
    {
        await using var peer = new DockerPeer();
        await peer.RunAsync("alone");

        var (expected, shown) = (await MeasureAsync(peer.Docker), await MeasureAsync(peer.Agent));

        Assert.Empty(expected.Except(shown));
    }

    [Fact, Slow(Part.Peers)]
    public async Task Tasks_reach_the_same_states_as_in_Swarm()
    {
        await using var peer = new DockerPeer();
        await peer.RunAsync("up");

        await Task.WhenAll(AwaitTasksAsync(peer.Docker, "Docker"), AwaitTasksAsync(peer.Agent, "the agent"));
    }

    private static async Task<List<string>> CompareAsync(DockerPeer peer, string table) =>
    [
        .. await new RefusalTable(peer.Docker, isDocker: true).FindDifferencesAsync(table),
        .. await new RefusalTable(peer.Agent, isDocker: false).FindDifferencesAsync(table),
    ];

    private static async Task<List<string>> MeasureAsync(HttpClient engine)
    {
        const string stats = "containers/busy/stats?stream=0";
        await PostAsync(engine, "containers/create?name=busy", """
            {"Image":"busybox:1","Cmd":["sh","-c","dd if=/dev/zero of=/file count=99 conv=fsync; sleep 999"],
             "HostConfig":{"PidsLimit":50,"Memory":67108864,"NanoCpus":500000000}}
            """);
        var stopped = await DockerPeer.CallAsync(engine, HttpMethod.Get, stats);
        await DockerPeer.CallAsync(engine, HttpMethod.Post, "containers/busy/start");
        var running = await DockerPeer.CallAsync(engine, HttpMethod.Get, stats);
        return [.. FieldsOf(stopped, "stopped"), .. FieldsOf(running, "running")];
    }

    private static IEnumerable<string> FieldsOf(JsonNode? node, string path) => node switch
    {
        JsonObject fields => fields.SelectMany(field => FieldsOf(field.Value, $"{path}.{field.Key}")).Append(path),
        JsonArray items => items.SelectMany(item => FieldsOf(item, $"{path}[]")).Append(path),
        _ => [path],
    };

    private static async Task AwaitTasksAsync(HttpClient engine, string who)
    {
        await PostAsync(engine, "networks/create", """{"Name":"mesh","Driver":"overlay"}""");
        foreach (var (number, (mode, container, task, expected)) in Services.Index())
        {
            await PostAsync(engine, "services/create", $$"""
                {"Name":"case{{number}}","Mode":{"{{mode}}":{} },"EndpointSpec":{"Mode":"dnsrr"},"TaskTemplate":{
                 {{task}},"ContainerSpec":{"Image":"127.0.0.1:5000/busybox:1",{{container}} } } }
                """);
            await Wait.UntilNoErrorAsync($"{who} shows {string.Join(", ", expected)}", async () =>
            {
                var path = $$"""tasks?filters={"service":["case{{number}}"]}""";
                var tasks = await DockerPeer.CallAsync(engine, HttpMethod.Get, path);
                var shown = tasks.AsArray().Select(Describe).Order(StringComparer.Ordinal).ToList();
                var isSame = shown.Count == expected.Length
                    && shown.Zip(expected).All(pair => pair.First.StartsWith(pair.Second, StringComparison.Ordinal));
                return isSame ? "" : $"it shows {string.Join(", ", shown)}";
            });
        }
    }

    private static string Describe(JsonNode? task) =>
        $"{task!["DesiredState"]} {task["Status"]!["State"]} {task["Status"]!["Err"]}"
        + (task["NetworksAttachments"]?.AsArray().Any(one => one!["Addresses"] is not null) == true ? "attached" : "");

    private static Task<JsonNode> PostAsync(HttpClient engine, string path, string body) =>
        DockerPeer.CallAsync(engine, HttpMethod.Post, path, JsonNode.Parse(body));
}

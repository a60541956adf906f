using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Migrating.Review;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>Two Docker hosts, "one" and "two", with the fields that Docker Engine 26 shows. Their data goes to the
/// nodes "a" and "b".</summary>
internal sealed class DockerScene
{
    private const string Image = """
        {"Id":"sha256:0123456789abcdef","RepoTags":["app:1"],"RepoDigests":[],
         "Config":{"Env":["PATH=/bin"],"Cmd":["run"]}}
        """;

    private readonly List<(string Machine, JsonNode Json)> _containers = [];

    public List<JsonNode> Services { get; } = [];

    public List<(string Machine, string Name)> Volumes { get; } = [];

    /// <summary>The files of both hosts by their paths. Null stands for a directory.</summary>
    public Dictionary<string, string?> Paths { get; } = [];

    /// <summary>The files that each container has outside of its mounts.</summary>
    public Dictionary<string, string> Written { get; } = [];

    /// <summary>The real paths of those with symbolic links.</summary>
    public Dictionary<string, string> Links { get; } = [];

    /// <summary>The owner and the mode of all files.</summary>
    public HostPath UsualFile { get; init; } = new HostPath(HostPathKind.File) { Mode = 0x1a4 };

    public JsonNode UsedImage { get; } = JsonNode.Parse(Image)!;

    public string? PullObstacle { get; init; }

    public bool IsSameMachine { get; init; }

    /// <param name="mounts">Each has the form SOURCE:TARGET.</param>
    public JsonNode AddContainer(string machine, string name, params string[] mounts)
    {
        var json = JsonNode.Parse($$$"""
            {"Id":"{{{DockerHost.Hash(machine + name)}}}","Name":"/{{{name}}}","Image":"{{{UsedImage["Id"]}}}",
             "State":{"Running":true,"StartedAt":"2026-01-01T00:00:00Z"},
             "HostConfig":{"NetworkMode":"default","RestartPolicy":{"Name":"always"} },
             "NetworkSettings":{"Networks":{"bridge":{} } },
             "Config":{"Image":"app:1","Env":["PATH=/bin"],"Cmd":["run"],"Labels":{} },"Mounts":[]}
            """)!;
        foreach (var parts in mounts.Select(mount => mount.Split(':')))
        {
            var isPath = parts[0].StartsWith('/');
            json["Mounts"]!.AsArray().Add(new JsonObject
            {
                ["Type"] = isPath ? "bind" : "volume", [isPath ? "Source" : "Name"] = parts[0],
                ["Destination"] = parts[1], ["RW"] = parts is not [_, _, "ro"],
            });
            if (isPath)
                Paths.TryAdd(parts[0], null);
            else
                Volumes.Add((machine, parts[0]));
        }
        _containers.Add((machine, json));
        return json;
    }

    /// <summary>Adds the service "web" of the project "shop" in /srv/shop.</summary>
    public JsonNode AddProject(string composeFile, params string[] mounts)
    {
        var container = AddContainer("one", "shop-web-1", mounts);
        Paths["/srv/shop/compose.yaml"] = composeFile;
        (string, string)[] labels =
        [
            ("project", "shop"), ("service", "web"), ("config-hash", "1"), ("project.working_dir", "/srv/shop"),
            ("project.config_files", "/srv/shop/compose.yaml"),
        ];
        foreach (var (name, value) in labels)
            container["Config"]!["Labels"]![$"com.docker.compose.{name}"] = value;
        return container;
    }

    /// <summary>Adds the service "db" of the stack "shop" with the volume shop_data, and a task on each machine.
    /// </summary>
    public JsonNode AddService(params string[] machines)
    {
        Services.Add(JsonNode.Parse($$$"""
            {"ID":"s1","Version":{"Index":7},"Spec":{"Name":"shop_db","Labels":{"com.docker.stack.namespace":"shop"},
             "Mode":{"Replicated":{"Replicas":{{{machines.Length}}} }},"TaskTemplate":{"ContainerSpec":{"Image":"app:1",
             "Mounts":[{"Type":"volume","Source":"shop_data","Target":"/data"}]} } } }
            """)!);
        foreach (var machine in machines)
            AddContainer(machine, "shop_db.1",
                "shop_data:/data")["Config"]!["Labels"]!["com.docker.swarm.service.id"] = "s1";
        return Services[^1];
    }

    public DockerSurvey Survey() =>
        new DockerSurvey([Examine("one"), Examine("two")]) { Services = [.. Services.Select(RequestJson.Of)] };

    public ReviewFacts Facts()
    {
        var nodes = new Dictionary<string, NodeMatch>
        {
            ["one"] = new NodeMatch("a", IsSameMachine), ["two"] = new NodeMatch("b", IsSameMachine),
        };
        return new ReviewFacts(Survey(), nodes, (_, path) => Read(path), (_, _) => false)
        {
            FindPullObstacle = _ => PullObstacle,
            ListChanges = _ => [.. Written.Keys.Select(path => new ChangedPath(path))],
            ReadInside = (_, path) => UsualFile with { Content = Encoding.UTF8.GetBytes(Written[path]) },
        };
    }

    public (StackReview Review, StackSpec Spec) Review(string stack = "shop")
    {
        var facts = Facts();
        var review = StackReview.Of(facts.Stacks.Single(each => each.Name == stack), facts);
        Stream? Open(string path) =>
            review.Files.GetValueOrDefault(Path.GetRelativePath("/m", Path.GetFullPath(path, "/m")))
            is { } file ? new MemoryStream(file.Content) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest("/m", Open, new Dictionary<string, string>()));
        return (review, loaded.Spec ?? throw new InvalidDataException(string.Join('\n', loaded.Errors)));
    }

    private HostPath Read(string path)
    {
        if (!Paths.TryGetValue(path, out var text))
            return new HostPath(HostPathKind.Missing);
        return text is null ? new HostPath(HostPathKind.Directory)
            : UsualFile with { Content = Encoding.UTF8.GetBytes(text) };
    }

    private DockerMachine Examine(string name) => new DockerMachine(name, RequestJson.Parse([]))
    {
        Containers = [.. _containers.Where(each => each.Machine == name).Select(each => RequestJson.Of(each.Json))],
        Images = [RequestJson.Of(UsedImage)],
        RealPaths = Paths.Keys.ToDictionary(path => path, path => Links.GetValueOrDefault(path, path)),
        Volumes =
        [
            .. Volumes.Where(each => each.Machine == name)
                .Select(each => RequestJson.Of(new JsonObject
                {
                    ["Name"] = each.Name, ["Driver"] = "local", ["Mountpoint"] = $"/docker/{each.Name}/_data",
                })),
        ],
    };
}

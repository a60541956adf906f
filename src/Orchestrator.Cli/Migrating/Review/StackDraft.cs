using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Collects the files and notes of a stack, and the objects at the top level of its compose file. The
/// methods that declare an object return its key.</summary>
internal sealed class StackDraft(DockerStack stack, ReviewFacts facts)
{
    private readonly JsonObject _networks = [], _volumes = [], _secrets = [], _configs = [];
    private readonly Dictionary<(JsonObject Section, string Name), string> _keys = [];

    public DockerStack Stack => stack;

    public ReviewFacts Facts => facts;

    public Dictionary<string, StackFile> Files { get; } = [];

    /// <summary>Sentences for the user who reviews the stack.</summary>
    public List<string> Notes { get; } = [];

    public JsonObject Write(JsonObject services) => Section(
        ("name", stack.Name), ("services", services), ("networks", _networks), ("volumes", _volumes),
        ("secrets", _secrets), ("configs", _configs))!;

    /// <summary>A network of several stacks belongs to the cluster, so that they can move in any order.</summary>
    public string AddNetwork(RequestJson network)
    {
        var (name, labels) = (network["Name"].Text, network["Labels"].Map);
        var owner = labels.GetValueOrDefault(stack.IsSwarm ? SwarmNames.StackLabel : DockerStack.ProjectLabel, "");
        if (owner != stack.Prefix || IsShared(network))
            return Declare(_networks, name, _ => External(name));
        return Declare(_networks, name, key => Section(
            ("name", OwnName(key, name)), ("internal", Switch(network["Internal"])),
            ("enable_ipv6", Switch(network["EnableIPv6"])),
            ("driver_opts", network["Options"].Map.ContainsKey("encrypted") ? Json.One("encrypted", "") : null)) ?? []);
    }

    public bool IsShared(RequestJson network) => facts.Stacks.Where(other => other.Name != stack.Name)
        .SelectMany(other => other.Workloads).Any(workload => Joins(workload, network["Id"].Text));

    /// <summary>Turns a network of the project's own files into one of the cluster.</summary>
    public void ShareNetwork(string key, string name) => _networks[key] = External(name);

    public string AddVolume(string name, string driver = "", IReadOnlyDictionary<string, string>? options = null) =>
        Declare(_volumes, name, key => Section(
            ("name", OwnName(key, name)), ("driver", driver is "" or "local" ? null : driver),
            ("driver_opts", options is null ? null : Pairs(options))) ?? []);

    /// <summary>Declares a secret of the cluster, so that its content is never written to the user's disk.</summary>
    public string AddSecret(string name) => Declare(_secrets, name, _ => External(name));

    public string AddConfig(string name) => Declare(_configs, name, key =>
    {
        var spec = facts.Survey.Configs.Select(each => each["Spec"]).FirstOrDefault(each => each["Name"].Text == name)
            ?? throw new RefusedException($"Docker has no config {Text.OneLine(name)}");
        Files[$"configs/{key}"] = new StackFile(Convert.FromBase64String(spec["Data"].Text));
        return Section(("file", $"./configs/{key}"), ("template_driver", Word(spec["Templating"]["Name"])))!;
    });

    private static bool Joins(Workload workload, string network) =>
        workload.Spec["TaskTemplate"]["Networks"].Items.Concat(workload.Spec["Networks"].Items)
            .Any(attachment => attachment["Target"].Text == network)
        || workload.Containers.SelectMany(container => container.Json["NetworkSettings"]["Networks"].Entries)
            .Any(endpoint => endpoint.Value["NetworkID"].Text == network);

    private static JsonObject External(string name) => Section(("name", Escape(name)), ("external", true))!;

    private JsonNode? OwnName(string key, string name) => name == $"{stack.Name}_{key}" ? null : Escape(name);

    private string Declare(JsonObject section, string name, Func<string, JsonObject> write)
    {
        if (_keys.TryGetValue((section, name), out var known))
            return known;
        var key = SwarmNames.WithoutStack(stack.Prefix, name).Split("{{")[0].Trim('-', '_', '.');
        if (section.ContainsKey(key) || Names.ResourceError(key) is not null)
            key = $"other-{DockerHost.Hash(name)[..8]}";
        section[key] = write(key);
        return _keys[(section, name)] = key;
    }
}

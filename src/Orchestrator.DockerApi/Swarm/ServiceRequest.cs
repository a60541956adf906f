using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Templating;
using Orchestrator.Oci;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Turns a service of Swarm back into a compose file. The loader of `orc apply` then reads it, so both ways
/// have the same defaults, checks and results.</summary>
internal sealed class ServiceRequest
{
    private readonly IReadOnlyList<Network> _networks;
    private readonly Declarations _declarations;
    private readonly JsonObject _file;

    public ServiceRequest(RequestJson body, IReadOnlyList<Network> networks, KnownStacks stacks)
    {
        var (labels, container) = (body["Labels"].Map, body["TaskTemplate"]["ContainerSpec"]);
        FullName = body["Name"].Text is { Length: > 0 } name ? name : RandomName.Choose(_ => false);
        var inStack = SwarmNames.FindInStack(FullName, labels);
        (Stack, Name) = inStack ?? (SwarmNames.StackFor(FullName), FullName);
        (IsAlone, _networks, _declarations) = (inStack is null, networks, new(stacks.SpecOf(Stack)));
        var (image, written) = (container["Image"].Text, labels.GetValueOrDefault(SwarmNames.ImageLabel, ""));
        if (image.Length == 0)
            throw container["Image"].Refuse("an image");
        // A client that sends an inspected service back repeats its runtime. `docker stack deploy` names none.
        IsFromFile = !IsAlone && !body["TaskTemplate"]["Runtime"].Exists && IsSameImage(written, image);
        var mark = stacks.SpecOf(Stack).Services.FirstOrDefault(known => known.Name == Name)?.Labels
            .GetValueOrDefault(SwarmNames.AloneLabel) ?? TemplateValues.OwnName;
        labels = IsAlone ? new(labels) { [SwarmNames.AloneLabel] = mark }
            : labels.Where(label => label.Key is not (SwarmNames.StackLabel or SwarmNames.ImageLabel)).ToDictionary();
        var service = WriteContainer(container, IsFromFile ? written : image).With(WriteService(body, labels));
        _file = _declarations.Write(Json.One(Name, service));
    }

    public string FullName { get; }

    public string Stack { get; }

    public string Name { get; }

    /// <summary>True for `docker service create`, whose service gets a stack of its own.</summary>
    public bool IsAlone { get; }

    /// <summary>True for `docker stack deploy`.</summary>
    public bool IsFromFile { get; }

    public bool IsSame(ServiceRequest other) => JsonNode.DeepEquals(_file, other._file);

    public (StackSpec Spec, IEnumerable<string> Warnings) Load(string traefikLabels)
    {
        StackKeys.CheckStack(Stack);
        if (_declarations.RicherVolume is { } volume)
            throw DockerException.Conflict($"volume {volume} has settings that Swarm lacks; use `orc apply`");
        var bytes = Encoding.UTF8.GetBytes(_file.ToJsonString());
        Stream? Open(string path) => Path.GetFileName(path) == "service.json" ? new MemoryStream(bytes) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest("/", Open, new Dictionary<string, string>())
        {
            Files = ["service.json"], StackName = Stack, TraefikLabels = () => traefikLabels,
        });
        var spec = loaded.Spec ?? throw DockerException.OfSwarm(
            StatusCode.InvalidArgument, string.Join("; ", loaded.Errors.Select(Explain)));
        _declarations.RemoveOwnSecrets(spec);
        return (spec, loaded.Warnings.Select(Explain));
    }

    // The CLI adds the digest to the image. The servers look it up themselves, as for `orc apply`.
    public static bool IsSameImage(string written, string sent) =>
        written == sent || ImageReference.Complete(written) == ImageReference.Complete(sent.Split('@')[0]);

    private static string Explain(Diagnostic finding) =>
        finding.Field.Length == 0 ? finding.Message : $"{finding.Field}: {finding.Message}";

    private JsonObject WriteService(RequestJson body, Dictionary<string, string> labels)
    {
        var (task, host) = (body["TaskTemplate"], NetworkView.Predefined("host", "host"));
        task["Runtime"].OneOf("container");
        var isHost = task["Networks"].Items.Concat(body["Networks"].Items)
            .ToLookup(n => n["Target"].Text == host.Name || n["Target"].Text == host.Id);
        return Section(
            ("deploy", DeploySection.Write(body, labels)), ("ports", Each(body["EndpointSpec"]["Ports"], WritePort)),
            ("x-orc-parallelism", WriteParallelism(body["Mode"]["ReplicatedJob"])),
            ("network_mode", isHost[true].Any() ? "host" : null),
            ("networks", Json.Map(isHost[false], DeclareNetwork, WriteAttachment)),
            ("logging", ServiceSection.WriteLogging(task["LogDriver"])))!;
    }

    // `docker stack deploy` sends the number of replicas here, which is also the default.
    private JsonNode? WriteParallelism(RequestJson job) =>
        job["MaxConcurrent"] is var most && IsFromFile && most.Number == job["TotalCompletions"].Number ? null
        : Count(most);

    private JsonObject WriteContainer(RequestJson spec, string image) =>
        ServiceSection.WriteContainer(spec, image).With(Section(
            ("volumes", Each(spec["Mounts"], WriteMount)),
            ("secrets", Each(spec["Secrets"], file => WriteFile(file, SecretKind.Secret))),
            ("configs", Each(spec["Configs"], file => WriteFile(file, SecretKind.Config)))) ?? []);

    private string DeclareNetwork(RequestJson attachment) => _declarations.AddNetwork(
        NameSearch.Find(_networks, attachment["Target"].Text, n => NetworkView.Of(n).Id, n => n.Id, "network"));

    private JsonObject? WriteAttachment(RequestJson attachment) =>
        Section(("aliases", Json.List(attachment["Aliases"].Texts.Where(alias => alias != Name).Select(Escape))));

    private JsonObject? WriteMount(RequestJson mount) =>
        ServiceSection.WriteMount(mount, (name, options) => _declarations.AddVolume(name, options, IsFromFile));

    private JsonObject? WriteFile(RequestJson reference, SecretKind kind) =>
        ServiceSection.WriteFile(reference, kind, name => _declarations.AddSecret(kind, name));

    // `docker service create -p 80` asks for a free port, but "80" in a compose file publishes nothing.
    private JsonObject? WritePort(RequestJson port) => ServiceSection.WritePort(port, IsAlone ? "0" : null);
}

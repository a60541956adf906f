using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Collects the networks, volumes, secrets and configs of a service for the top level of its compose file.
/// Each method returns the key of its object.</summary>
internal sealed class Declarations(StackSpec stack)
{
    private readonly JsonObject _networks = [], _volumes = [], _secrets = [], _configs = [];
    private readonly StackKeys _networkKeys = NetworkKeysOf(stack);
    private readonly StackKeys _volumeKeys = new(stack.Volumes.Select(volume => (volume.Name, NameOf(stack, volume))));
    private readonly StackKeys _secretKeys = KeysOf(stack, SecretKind.Secret);
    private readonly StackKeys _configKeys = KeysOf(stack, SecretKind.Config);

    /// <summary>The name of an added volume that has settings which Swarm lacks.</summary>
    public string? RicherVolume { get; private set; }

    public static StackKeys NetworkKeysOf(StackSpec stack) =>
        new(stack.Networks.Select(network => (network.Name, NetworkNames.IdOf(stack.Name, network))));

    public JsonObject Write(JsonObject services) => Section(
        ("services", services), ("networks", _networks), ("volumes", _volumes), ("secrets", _secrets),
        ("configs", _configs))!;

    /// <summary>The settings are repeated, because a network can outlive its removal from the stack.</summary>
    public string AddNetwork(Network network)
    {
        var isOwn = network.Stack == stack.Name;
        var key = _networkKeys.Choose(network.Id, isOwn ? network.Name : network.Id);
        _networks[key] = !isOwn ? Section(("name", network.Id), ("external", true)) : Section(
            ("name", network.Id), ("internal", network.Internal), ("attachable", network.Attachable),
            ("enable_ipv6", network.Ipv6Subnet.Length > 0), ("labels", Pairs(network.Labels)),
            ("driver_opts", network.Encrypted ? Json.One("encrypted", "") : null));
        return key;
    }

    /// <param name="isFromFile">True for `docker stack deploy`, which labels all volumes but the external ones.</param>
    public string AddVolume(RequestJson name, RequestJson options, bool isFromFile)
    {
        var (labels, driver) = (options["Labels"].Map, options["DriverConfig"]);
        var known = stack.Volumes.FirstOrDefault(volume => NameOf(stack, volume) == name.Text);
        if (known is { Standby: not null } or { Ephemeral: true } or { NoBackup: true } or { Shared: true })
            RicherVolume = name.Text;
        var isExternal = isFromFile ? !labels.ContainsKey(SwarmNames.StackLabel) : known?.ExternalName.Length > 0;
        var key = _volumeKeys.Choose(name.Text, SwarmNames.WithoutStack(stack.Name, name.Text));
        // `docker service update` does not know the labels, because they are not part of the service.
        var own = SwarmNames.RemoveStackLabel(isFromFile || known is null ? labels : known.Labels);
        _volumes[key] = isExternal ? Section(("name", Word(name)), ("external", true)) : Section(
            ("name", Word(name)), ("driver", Word(driver["Name"])), ("driver_opts", Pairs(driver["Options"].Map)),
            ("labels", Pairs(own)));
        return key;
    }

    /// <summary>Declares the stack's own ones as external too, because the loader would ask for their content.
    /// <see cref="RemoveOwnSecrets"/> takes them out of its result.</summary>
    public string AddSecret(SecretKind kind, RequestJson name)
    {
        var (keys, declared) = kind == SecretKind.Config ? (_configKeys, _configs) : (_secretKeys, _secrets);
        var key = keys.Choose(name.Text, name.Text);
        declared[key] = Section(("name", Word(name)), ("external", true));
        return key;
    }

    public void RemoveOwnSecrets(StackSpec loaded)
    {
        foreach (var secret in loaded.Secrets.Where(secret => secret.ExternalName.Length > 0).ToList())
            if (stack.Secrets.Any(own => (own.Kind, own.Name, own.ExternalName) == (secret.Kind, secret.Name, "")))
                loaded.Secrets.Remove(secret);
    }

    private static StackKeys KeysOf(StackSpec stack, SecretKind kind) => new(stack.Secrets
        .Where(secret => secret.Kind == kind).Select(secret => (secret.Name, SwarmNames.NameOf(stack.Name, secret))));

    private static string NameOf(StackSpec stack, VolumeSpec volume) => volume.ExternalName.Length > 0
        ? volume.ExternalName : volume.Id.Length > 0 ? volume.Id : $"{stack.Name}_{volume.Name}";
}

using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>
/// A stack whose compose files are being read. It also collects checks that need the whole document, for example
/// whether a service exists that another one names. They run at the end.
/// </summary>
internal sealed class StackDraft(Func<string, Stream?> open)
{
    private readonly List<Action> _checks = [], _lastChecks = [];

    public StackSpec Spec { get; } = new();

    public ComposeRequest? Request { get; init; }

    /// <summary>The values that replace those of each <c>env_file</c>.</summary>
    public IReadOnlyDictionary<string, string> PreviewVariables { get; init; } = new Dictionary<string, string>();

    public PublishedPorts PublishedPorts { get; } = new();

    /// <summary>All HTTP routes of the stack (<c>x-orc-http</c>), to find a host and path that two services
    /// use.</summary>
    public List<(HttpRoute Route, ServiceSpec Service, Field Field)> HttpRoutes { get; } = [];

    public List<(ServiceDraft Draft, Field Field)> Services { get; } = [];

    /// <summary>Returns how Traefik's labels are treated.</summary>
    public Func<string> TraefikMode { get; set; } = () => "";

    /// <summary>True if the file has chosen that, and not the cluster.</summary>
    public bool HasOwnTraefikMode { get; set; }

    /// <summary>The services whose labels for Traefik make no routes, because they have <c>x-orc-http</c>.</summary>
    public List<string> IgnoredLabels { get; } = [];

    public List<LinkReader.Link> Links { get; } = [];

    public List<SidecarReader.Link> Sidecars { get; } = [];

    public BindSources BindSources { get; } = new();

    /// <summary>The value of <c>x-orc-keep</c> at the top level.</summary>
    public bool KeepsStored { get; set; }

    public List<ServiceBuild> Builds { get; } = [];

    /// <summary>The services with `pull_policy: always`.</summary>
    public List<string> FromRegistry { get; } = [];

    /// <summary>The jobs with <c>manual: false</c>.</summary>
    public List<string> OnlyScheduled { get; } = [];

    /// <summary>The names of the secrets that builds use.</summary>
    public HashSet<string> BuildSecrets { get; } = new(StringComparer.Ordinal);

    /// <summary>Services that are inactive because none of their profiles was requested.</summary>
    public List<string> Inactive { get; } = [];

    /// <summary>
    /// The external networks host, none and bridge, which Docker has on each machine. They are not networks of the
    /// cluster.
    /// </summary>
    public List<NetworkSpec> MachineNetworks { get; } = [];

    /// <summary>For each network that has one, the address of the ports that have none of their own.</summary>
    public Dictionary<string, string> PortAddresses { get; } = new(StringComparer.Ordinal);

    /// <summary>The services whose file says how they are restarted.</summary>
    public HashSet<string> WithRestart { get; } = new(StringComparer.Ordinal);

    /// <summary>The services by their <c>container_name</c>.</summary>
    public Dictionary<string, string> ContainerNames { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Func<string, Stream?> Open => open;

    public bool HasService(string name) => Spec.Services.Any(s => s.Name == name);

    public bool HasNetwork(string name) => name == NetworkReader.Default || Spec.Networks.Any(n => n.Name == name);

    public VolumeSpec? FindVolume(string name) => Spec.Volumes.FirstOrDefault(v => v.Name == name);

    public void Afterwards(Action check) => _checks.Add(check);

    /// <summary>Adds a check that needs the results of the others, such as the volumes of all mounts.</summary>
    public void AtLast(Action check) => _lastChecks.Add(check);

    public void RunChecks()
    {
        _checks.ForEach(check => check());
        PublishedPorts.Check();
        MachineNetworks.ForEach(network => Spec.Networks.Remove(network));
        SidecarReader.Apply(this);
        LinkReader.Apply(this);
        _lastChecks.ForEach(check => check());
        RemoveBuildSecrets();
    }

    // Removes the secrets that only builds use, because the cluster must not get them.
    private void RemoveBuildSecrets()
    {
        var mounted = Spec.Services.SelectMany(s => s.Container.Secrets).Where(m => m.Kind == SecretKind.Secret);
        var used = mounted.Select(m => m.Source).Concat(HttpRoutes.Select(r => r.Route.Certificate))
            .Concat(HttpRoutes.SelectMany(r => r.Route.OptionSecrets()).Where(s => !s.IsConfig).Select(s => s.Name))
            .ToHashSet();
        foreach (var secret in Spec.Secrets.Where(s => s.Kind == SecretKind.Secret).ToList())
            if (BuildSecrets.Contains(secret.Name) && !used.Contains(secret.Name))
                Spec.Secrets.Remove(secret);
    }
}

using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Templating;

namespace Orchestrator.DockerSpecs;

/// <summary>Gives the cluster's objects the names and ids that Docker's tools expect.</summary>
public static class SwarmNames
{
    public const string StackLabel = "com.docker.stack.namespace", TaskLabel = "com.docker.swarm.task.id";

    /// <summary>Has the image of a service as its compose file names it.</summary>
    public const string ImageLabel = "com.docker.stack.image";

    /// <inheritdoc cref="TemplateValues.AloneLabel"/>
    public const string AloneLabel = TemplateValues.AloneLabel;

    private const int IdLength = 25;

    public static string IdOf(string kind, string id) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{kind}:{id}")))[..IdLength];

    public static string NameOf(string stack, string service, ServiceSpec spec) =>
        IsAlone(stack, spec) ? service : $"{stack}_{service}";

    // The label is not enough, because a service could otherwise take the name of one in another stack.
    public static bool IsAlone(string stack, ServiceSpec spec) =>
        spec.Labels.ContainsKey(AloneLabel) && StackFor(spec.Name) == stack;

    public static string NameOf(string stack, SecretSpec secret) =>
        secret.ExternalName.Length > 0 ? secret.ExternalName : $"{stack}_{secret.Name}";

    /// <summary>`docker stack deploy` gives its objects the stack's label, and begins their names with the stack's.
    /// Returns null for all other objects.</summary>
    public static (string Stack, string Name)? FindInStack(string name, IDictionary<string, string> labels) =>
        labels.TryGetValue(StackLabel, out var stack) && stack.Length > 0 && WithoutStack(stack, name) is var own
        && own != name ? (stack, own) : null;

    public static string WithoutStack(string stack, string name) =>
        name.StartsWith(stack + "_", StringComparison.Ordinal) ? name[(stack.Length + 1)..] : name;

    public static Dictionary<string, string> AddStackLabel(IDictionary<string, string> labels, string stack) =>
        stack.Length == 0 ? new(labels) : new(labels) { [StackLabel] = stack };

    public static Dictionary<string, string> RemoveStackLabel(IDictionary<string, string> labels) =>
        labels.Where(label => label.Key != StackLabel).ToDictionary();

    public static string StackFor(string service) => service.ToLowerInvariant().Replace('.', '-');
}

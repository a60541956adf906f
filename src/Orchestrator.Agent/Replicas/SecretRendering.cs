using System.Text;
using Orchestrator.Engine;
using Orchestrator.Model;
using Orchestrator.Model.Templating;

namespace Orchestrator.Agent.Replicas;

/// <summary>Returns the content of a replica's secrets and configs. Templates are filled in for this node.</summary>
/// <param name="replica">The replica that gets the secrets and configs.</param>
/// <param name="contents">The contents by version.</param>
/// <param name="node">This machine.</param>
internal sealed class SecretRendering(
    Assignment replica, IReadOnlyDictionary<string, SecretContent> contents, Node node)
{
    private readonly TemplateValues _values = new(
        replica.Stack, replica.Service, replica.Spec, replica.Slot, replica.ReplicaId, node);

    private int _filledBytes;

    /// <exception cref="ContainerException">A template cannot be filled in.</exception>
    public byte[] Of(SecretMount mount)
    {
        var kind = mount.Kind == SecretKind.Config ? "config" : "secret";
        var content = contents.GetValueOrDefault(mount.Version)
            ?? throw new ContainerException(
                $"the servers did not send the content of {kind} {mount.Source}; apply the stack again");
        if (!content.Template)
            return content.Content.ToByteArray();
        if (!FileTemplate.TryParse(content.Content.Span, out var template, out var error))
            throw new ContainerException($"{mount.Source}: {error}");
        var filled = template.Render(p => ValueOf(mount, p), FileTemplate.MaxBytes - _filledBytes);
        return (_filledBytes += filled.Length) <= FileTemplate.MaxBytes ? filled
            : throw new ContainerException($"{mount.Source}: {FileTemplate.TooLarge}");
    }

    /// <summary>Returns the content of a <see cref="Keeping.SecretVariableFile"/>.</summary>
    /// <exception cref="ContainerException">A variable cannot be filled in.</exception>
    public byte[] RenderVariables()
    {
        var all = new List<byte>();
        foreach (var (name, text) in replica.Spec.Container.SecretEnvironment)
        {
            all.AddRange(RenderVariable(name, text));
            if (all.Count > SecretEnvironment.MaxTotalBytes)
                throw new ContainerException($"{SecretEnvironment.Key}: {SecretEnvironment.TooLarge}");
        }
        return [.. all];
    }

    private byte[] RenderVariable(string name, string text)
    {
        var (container, field) = (replica.Spec.Container, $"{SecretEnvironment.Key}.{name}");
        if (SecretEnvironment.FindError(container, name, text) is { } error)
            throw new ContainerException($"{field}: {error}");
        var value = SecretEnvironment.Fill(container, name, Of, TextOf);
        return SecretEnvironment.FindValueError(name, value) is { } unfit
            ? throw new ContainerException($"{field}: {unfit}") : [.. Encoding.UTF8.GetBytes($"{name}="), .. value, 0];
    }

    private byte[] ValueOf(SecretMount mount, Placeholder placeholder) => placeholder.Word is "secret" or "config"
        ? Other(mount, placeholder) : Encoding.UTF8.GetBytes(TextOf(placeholder));

    // Returns the content of another secret or config, which a template inserts. That content is not expanded itself,
    // because two templates could include each other endlessly.
    private byte[] Other(SecretMount mount, Placeholder placeholder) =>
        FileTemplate.FindMount(replica.Spec.Container, placeholder) is { } other
        && contents.GetValueOrDefault(other.Version) is { } content
            ? content.Content.ToByteArray()
            : throw new ContainerException(
                $"{mount.Source} is a template that uses the secret or config {placeholder.Argument}, which the "
                + "service does not have; add it to the service");

    private string TextOf(Placeholder placeholder) => placeholder.Word == "env"
        ? replica.Spec.Container.Environment.GetValueOrDefault(placeholder.Argument, "")
        : _values.Of(placeholder) ?? "";
}

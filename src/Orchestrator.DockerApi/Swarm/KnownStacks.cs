using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>The stacks that the token may see.</summary>
internal sealed class KnownStacks(IEnumerable<Stack> stacks)
{
    private readonly Dictionary<string, Stack> _byName = stacks.ToDictionary(stack => stack.Name);

    public IEnumerable<Stack> All => _byName.Values;

    /// <summary>Returns an empty spec for a stack that does not exist.</summary>
    public StackSpec SpecOf(string name) => _byName.GetValueOrDefault(name)?.Spec ?? new() { Name = name };

    /// <summary>Returns the JSON that a client has sent last for a service, or null.</summary>
    public string? FindSent(Service service) =>
        _byName.GetValueOrDefault(service.Stack)?.DockerSpecs.GetValueOrDefault(service.Name);

    /// <summary>Only such a stack can have settings that Swarm lacks.</summary>
    public bool IsFromOrcApply(string name) => _byName.GetValueOrDefault(name) is { MadeOfParts: false };
}

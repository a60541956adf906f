using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Chooses the keys that objects of one kind have in a stack. Docker sends only their names in the cluster, so
/// the key is the one that the compose file most likely has.</summary>
internal sealed class StackKeys(IEnumerable<(string Key, string Name)> present)
{
    private readonly List<(string Key, string Name)> _taken = [.. present];

    public static void CheckStack(string stack)
    {
        if (stack != SwarmNames.StackFor(stack))
            throw DockerException.Invalid($"invalid stack name \"{stack}\": use \"{SwarmNames.StackFor(stack)}\"");
    }

    public string Choose(string name, string usual)
    {
        if (_taken.Find(known => known.Name == name).Key is { } key)
            return key;
        // The objects STACK_data and data would both get the key "data".
        var isFree = !_taken.Exists(known => known.Key.Equals(usual, StringComparison.OrdinalIgnoreCase));
        key = isFree && SecretRules.IsName(usual) && Names.ResourceError(usual) is null ? usual
            : $"other-{SwarmNames.IdOf("key", name)}";
        _taken.Add((key, name));
        return key;
    }
}

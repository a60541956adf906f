using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives one secret of a stack another content, and leaves all else as it runs now.</summary>
public static class SecretRotation
{
    public static StackSpec SpecAfter(ClusterState state, Secret next)
    {
        var spec = PresentStacks.Of(state, next.Stack);
        spec.Secrets.Clear();
        spec.Secrets.Add(PresentStacks.WithVersions(state, next.Stack).Secrets);
        foreach (var secret in spec.Secrets.Where(each => (each.Kind, each.Name) == (next.Kind, next.Name)))
            secret.Version = next.Version;
        foreach (var mount in spec.Services.SelectMany(service => service.Container.Secrets))
            mount.Version = (mount.Kind, mount.Source) == (next.Kind, next.Name) ? next.Version : mount.Version;
        return spec;
    }
}

using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Reads links, which give another container a name that only the linking one can look up.</summary>
internal static class LinkRequest
{
    /// <summary>Accepts NAME, NAME:ALIAS, and /NAME:/OWN/ALIAS from an inspection.</summary>
    public static Dictionary<string, string> Read(RequestJson links) => links.Texts.Select(link => link.Split(':', 2))
        .Select(parts => (Alias: parts[^1].Split('/')[^1], Name: parts[0].TrimStart('/')))
        .DistinctBy(link => link.Alias).ToDictionary();

    /// <summary>Replaces ids by names. Only on a user's network may the other container follow later.</summary>
    public static void Resolve(LocalSpec spec, AllContainers containers)
    {
        foreach (var (network, endpoint) in spec.Endpoints)
            foreach (var (alias, name) in endpoint.Links.ToList())
                endpoint.Links[alias] = FindName(name, containers) ?? (network != "bridge" ? name
                    : throw DockerException.Invalid($"could not get container for {name}: No such container: {name}"));
    }

    public static string? FindName(string name, AllContainers containers)
    {
        try
        {
            return containers.Find(name).Name;
        }
        catch (LocalRefusal e) when (e.Kind == LocalRefusalKind.NotFound)
        {
            return null;
        }
    }
}

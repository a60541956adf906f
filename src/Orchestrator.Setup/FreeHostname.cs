namespace Orchestrator.Setup;

/// <summary>Machines from one template often have the same host name, but all lists tell nodes apart by it.</summary>
internal static class FreeHostname
{
    /// <summary>Returns the name itself if it is free, and otherwise one such as "debian-2".</summary>
    public static string For(string name, IReadOnlyCollection<string> taken) =>
        Enumerable.Range(2, taken.Count).Select(number => $"{name}-{number}").Prepend(name)
            .First(each => !taken.Contains(each, StringComparer.OrdinalIgnoreCase));
}

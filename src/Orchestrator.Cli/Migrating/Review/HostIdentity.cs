using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Review;

/// <param name="Name">The name of a Docker host.</param>
/// <param name="Hostname">Its host name, which other hosts may have, too.</param>
/// <param name="Addresses">The addresses of its interfaces.</param>
internal sealed record HostIdentity(string Name, string Hostname, IReadOnlyList<string> Addresses)
{
    // Neither a private address nor a host name is unique. `orc node add` appends a number to a name that is taken.
    public bool Runs(Node node) => node.Description is { } description
        && description.OwnAddresses.Append(description.Address).Intersect(Addresses).Any()
        && (Short(node.Hostname) == Short(Hostname)
            || (node.Hostname.StartsWith($"{Hostname}-", StringComparison.Ordinal)
                && node.Hostname[(Hostname.Length + 1)..].All(char.IsAsciiDigit)));

    private static string Short(string hostname) => hostname.Split('.')[0].ToLowerInvariant();
}

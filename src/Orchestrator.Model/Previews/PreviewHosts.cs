using Orchestrator.Model.Routes;

namespace Orchestrator.Model.Previews;

/// <summary>Names the hosts of a preview. Each is one label below a domain, so that a wildcard certificate fits.
/// </summary>
internal static class PreviewHosts
{
    // The secret for an ordered certificate has the host in its name, which leaves this length for the host.
    private const int HostMost = 59, LabelLeast = 20, PartMost = 30;
    private const string Joint = "--";

    /// <summary>Returns the new host for each old one. "*" has none without a domain.</summary>
    /// <param name="hosts">The first one gets the shortest name.</param>
    /// <param name="known">The old hosts by the new ones of the last apply. The shortest name keeps its host.</param>
    public static Dictionary<string, string> Of(
        string stack, string domain, IReadOnlyList<string> hosts, IReadOnlyDictionary<string, string>? known = null)
    {
        var parent = PreviewNames.Slug(PreviewNames.RootOf(stack), PartMost);
        var (main, names) = (PreviewNames.LabelOf(stack) + Joint + parent, new Dictionary<string, string>());
        var first = known?.GetValueOrDefault(Fit(main, domain));
        foreach (var host in hosts.Where(host => domain.Length > 0 || host != "*").OrderBy(host => host != first))
        {
            var below = domain.Length > 0 ? domain : host.Replace("*.", "", StringComparison.Ordinal);
            var name = Fit(main, below);
            names[host] = names.ContainsValue(name) ? Fit(main + Joint + PartOf(host, hosts), below) : name;
        }
        return names;
    }

    /// <summary>Returns whether a host has the form that those of previews have.</summary>
    public static bool HasForm(string host) => host.Split('.')[0].Contains(Joint, StringComparison.Ordinal);

    public static bool IsDomain(string domain) => HttpRoutes.IsHost(domain) && !domain.Contains('*');

    private static string PartOf(string host, IReadOnlyList<string> hosts)
    {
        var first = host.Split('.')[0];
        return PreviewNames.Slug(hosts.Count(other => other.Split('.')[0] == first) == 1 ? first : host, PartMost);
    }

    // Two dashes after two characters are reserved for names such as "xn--", and authorities refuse them.
    private static string Fit(string label, string domain)
    {
        var most = Math.Max(LabelLeast, HostMost - domain.Length - 1);
        return label.Length <= most && label.IndexOf(Joint, StringComparison.Ordinal) != 2 ? $"{label}.{domain}"
            : $"{PreviewNames.Hashed(label, most - Joint.Length - 1)}{Joint}p.{domain}";
    }
}

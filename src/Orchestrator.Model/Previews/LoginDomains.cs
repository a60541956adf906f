namespace Orchestrator.Model.Previews;

/// <summary>Chooses the domain of the cookie by which one login opens the other hosts of a preview.</summary>
public static class LoginDomains
{
    /// <summary>Returns the narrowest domain that a host shares with all others of its site, or null without any.
    /// </summary>
    public static string? Of(string host, IEnumerable<string> hosts)
    {
        var labels = host.Split('.');
        var domains = Enumerable.Range(1, Math.Max(0, labels.Length - 2)).Select(i => string.Join('.', labels[i..]));
        return hosts.Where(other => other != host)
            .Select(other => domains.FirstOrDefault(domain => other.EndsWith($".{domain}", StringComparison.Ordinal)))
            .OfType<string>().MinBy(domain => domain.Length);
    }

    internal static IEnumerable<string> Warnings(StackSpec spec)
    {
        const string Remedy = "write `x-orc-preview: {domain: preview.example.com}`";
        var hosts = PreviewSpec.HostsOf(spec).ToList();
        if (hosts.Count < 2)
            yield break;
        if (Of(hosts[0], hosts) is not { } domain
            || !hosts.TrueForAll(host => host.EndsWith($".{domain}", StringComparison.Ordinal)))
            yield return $"the preview's hosts have no common domain, so one login cannot open all of them; {Remedy}";
        else if (domain != spec.Preview?.Domain)
            yield return $"browsers send the preview's login cookie to all hosts below {domain}; {Remedy}";
    }
}

using System.Text.RegularExpressions;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Previews;

/// <summary>Finds the variables of a stack that hold an address outside of it.</summary>
public sealed partial class OutsideAddresses(StackSpec stack)
{
    private const int MaxValueLength = 4096;

    private HashSet<string> OwnNames => field ??= new HashSet<string>(
    [
        "localhost", .. PreviewSpec.HostsOf(stack),
        .. from service in stack.Services
           from name in service.Networks.SelectMany(joined => joined.Aliases).Append(service.Name)
           from form in FormsOf(name)
           select form,
    ], StringComparer.OrdinalIgnoreCase);

    public IEnumerable<(ServiceSpec Service, string Name, string Value)> Find() =>
        from service in stack.Services
        from variable in SecretEnvironment.ListAll(service.Container)
        where HostsIn(variable.Key, variable.Value).Any(host => IsOutside(service, host))
        select (service, variable.Key, variable.Value);

    // A word with dots could also be a file or a version, so it counts only if its variable is named after a host.
    private static IEnumerable<string> HostsIn(string name, string value)
    {
        var text = value[..Math.Min(value.Length, MaxValueLength)];
        var bare = HostVariable().IsMatch(name) ? BareHost().Matches(text) : Enumerable.Empty<Match>();
        return HostInAddress().Matches(text).Concat(bare).Select(match => match.Groups["host"].Value.Trim('[', ']'));
    }

    private IEnumerable<string> FormsOf(string service) =>
        from name in PreviewNames.InnerNamesOf(stack.Name)
        from form in (string[])[service, $"{service}.{name}", $"{service}.{name}_default", $"{name}_{service}"]
        from prefix in (string[])["", "tasks."]
        select prefix + form;

    private bool IsOutside(ServiceSpec service, string host)
    {
        if (host is "0.0.0.0" or "::" or "::1" || host.StartsWith("127.", StringComparison.Ordinal))
            return false;
        var isMapped = service.Container.ExtraHosts.Any(entry => entry.Split(':', '=')[0] == host);
        return !OwnNames.Contains(host) && (isMapped || host.Contains('.') || host.Contains(':'));
    }

    // The forms are "scheme://user:password@HOST", "user@tcp(HOST)", "host=HOST" and "HOST.TLD:PORT".
    [GeneratedRegex(
        @"(?:://(?:[^/\s]*@)?|@tcp\(|\b(?:host|server|data source)\s*=\s*(?:tcp:)?)(?<host>[\w.-]+|\[[0-9a-f:]+\])"
        + @"|(?:^|[,\s])(?<host>[\w-]+(?:\.[\w-]+)+):[0-9]{2,5}(?:$|[,/\s])",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex HostInAddress();

    [GeneratedRegex(@"^(?<host>[\w.-]+)(?:$|[:,])", RegexOptions.NonBacktracking)]
    private static partial Regex BareHost();

    [GeneratedRegex("(?:HOSTS?|HOSTNAME|SERVERS?|ADDR|ADDRESS|ENDPOINT|BROKERS?|URL|URI)$", RegexOptions.IgnoreCase)]
    private static partial Regex HostVariable();
}

namespace Orchestrator.Model.Egress;

/// <summary>An entry of an <see cref="EgressList"/> allows a name or a network. An entry without either allows the
/// internet.</summary>
/// <param name="Name">In lower case, and without a last dot. It may begin with "*.".</param>
/// <param name="Port">A port of TCP and UDP, or 0 for all ports and protocols.</param>
public sealed record EgressEntry(string? Name, AddressBlock? Network, int Port)
{
    public const int DnsPort = 53;

    private const int NameMost = 253, LabelMost = 63, TextMost = 260;

    private const string Forms = "it must be a name, '*.' and a domain, an address, a network, or '*' for the "
        + "internet, with an optional port, such as example.com:443, *.example.com, 192.0.2.0/24 or [2001:db8::1]:443";

    /// <summary>True for "*", which allows all names, and the public addresses outside the cluster.</summary>
    public bool IsInternet => Name is null && Network is null;

    /// <summary>Returns null for an invalid entry.</summary>
    public static EgressEntry? Parse(string text) => Read(text).Entry;

    /// <summary>Returns the rule that the text breaks, or null if the entry is valid.</summary>
    public static string? Error(string text) => Read(text).Error;

    /// <summary>"*.example.com" matches the names below example.com at any depth, but not example.com.</summary>
    public bool Matches(string name) => IsName(name) && Includes(name);

    /// <summary>Returns whether this entry allows all that the other allows, whatever DNS answers.</summary>
    public bool Covers(EgressEntry other)
    {
        if (!HasPort(other.Port))
            return false;
        if (IsInternet || other.IsInternet)
            return IsInternet && other.IsInternet;
        return other.Network is { } network ? Network?.Contains(network) == true : Includes(other.Name!);
    }

    /// <summary>Like <see cref="Covers"/>, if the other entry leads to no node and its name is public.</summary>
    public bool Admits(EgressEntry other) => Covers(other)
        || (IsInternet && HasPort(other.Port) && !(other.Network is { } network && PrivateNetworks.Overlap(network)));

    /// <summary>Returns whether this entry lets a program ask DNS for the name.</summary>
    public bool Resolves(string name) => IsInternet ? IsName(name) : Matches(name);

    public bool HasPort(int port) => Port == 0 || Port == port;

    private bool Includes(string name) => Name is ['*', ..]
        ? name.AsSpan().EndsWith(Name.AsSpan(1), StringComparison.OrdinalIgnoreCase)
        : name.Equals(Name, StringComparison.OrdinalIgnoreCase);

    private static (EgressEntry? Entry, string? Error) Read(string text)
    {
        if (text.Length > TextMost)
            return (null, $"it must have at most {TextMost} characters");
        if (text.Contains("://", StringComparison.Ordinal))
            return (null, "it must not be a URL; write the name and the port, such as example.com:443");
        var (host, portText) = Split(text);
        var port = portText is null ? 0 : AddressBlock.Number(portText, ushort.MaxValue) ?? 0;
        if (portText is not null && port == 0)
            return (null, "its port must be a number from 1 to 65535");
        if (port == DnsPort)
            return (null, "its port must not be 53, because the node asks DNS for the service; name the server in dns");
        if (host == "*")
            return (new EgressEntry(null, null, port), null);
        if (host is ['[', .. var inner, ']'] && inner.Contains(':'))
            host = inner;
        return AddressBlock.Parse(host) is { } network ? OfNetwork(network, port) : OfName(host, port);
    }

    private static (string Host, string? Port) Split(string text)
    {
        var colon = text.LastIndexOf(':');
        var hasPort = colon > 0 && (text[colon - 1] == ']' || text.IndexOf(':') == colon);
        return hasPort ? (text[..colon], text[(colon + 1)..]) : (text, null);
    }

    private static (EgressEntry?, string?) OfNetwork(AddressBlock network, int port) => network == network.Masked
        ? (new EgressEntry(null, network, port), null)
        : (null, $"it must be the first address of its network; write {network.Masked}, or leave out the prefix");

    private static (EgressEntry?, string?) OfName(string host, int port)
    {
        var name = host.EndsWith('.') ? host[..^1] : host;
        var domain = name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name;
        // A name that ends in a number is a mistyped address.
        if (!IsName(domain) || domain.Split('.')[^1].All(c => char.IsAsciiDigit(c) || c == '-'))
            return (null, Forms);
        return (new EgressEntry(name.ToLowerInvariant(), null, port), null);
    }

    private static bool IsName(string name) => name.Length <= NameMost && name.Split('.').All(IsLabel);

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= LabelMost && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}

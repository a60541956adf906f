using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Networks;

/// <summary>The subnets that new networks get if their files name none.</summary>
public static class SubnetPool
{
    public const string Accepted = "an IPv4 subnet from /8 to /22, such as 10.64.0.0/10 or 172.20.0.0/14";

    private const int Widest = 8, Narrowest = 22;

    public static bool IsValid(string text) => Parse(text) is not null;

    /// <summary>Returns the subnets of a pool in the order in which they are given. Small pools have small subnets, so
    /// that there is room for several networks.</summary>
    /// <param name="pool">A valid pool, or an empty text for the default one.</param>
    public static IEnumerable<Subnet> Subnets(string pool)
    {
        if (Parse(pool) is not { } range)
            return Subnet.Pool;
        var length = range.PrefixLength switch { <= 11 => Subnet.Widest, <= 16 => 20, _ => 24 };
        return Enumerable.Range(0, 1 << (length - range.PrefixLength))
            .Select(i => new Subnet(range.Start + ((uint)i << (32 - length)), length));
    }

    public static string Describe(string pool) => pool.Length > 0 ? pool : "10.132.0.0 to 10.255.255.255";

    /// <summary>Returns the range of a route such as "10.0.0.0/8", or null if the text is no IPv4 route.</summary>
    public static Subnet? RouteOf(string text) => Subnet.TryRead(text, 1, 32, out var route) ? route : null;

    private static Subnet? Parse(string text) => Subnet.TryRead(text, Widest, Narrowest, out var pool) ? pool : null;
}

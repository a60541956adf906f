namespace Orchestrator.Model.Doctor;

/// <summary>Describes the rules of a machine's firewall that cut off containers or routes, with a remedy.</summary>
public static class FirewallChecks
{
    public const string Subject = "firewall", Reload = "firewall-cmd --reload";

    private const string Lasting = "and where that firewall keeps its rules, or they go with the next boot";

    public static IReadOnlyList<string> UfwForContainers { get; } =
        ["ufw route allow in on orc+", "ufw route allow out on orc+"];

    public static IReadOnlyList<string> UfwForRoutes { get; } = ["ufw allow 80,443/tcp", "ufw allow 443/udp"];

    public static string FirewalldForContainers => "firewall-cmd --permanent --zone=trusted --add-interface=orc+";

    public static string FirewalldForRoutes =>
        "firewall-cmd --permanent --add-port=80/tcp --add-port=443/tcp --add-port=443/udp";

    /// <summary>False for a drop that is uncertain, and for closed routes, which a worker may have on purpose.
    /// </summary>
    public static bool CutsOffContainers(Finding finding) => finding is { Subject: Subject, Part: "" };

    /// <summary>Returns the problem for an alert, which only a certain drop may raise.</summary>
    public static IReadOnlyList<string> Troubles(IEnumerable<FirewallDrop> drops) =>
    [
        .. drops.Where(drop => !drop.Uncertain).Take(1).Select(drop =>
            $"the firewall cuts off the containers of this node in {PlaceOf(drop)}; run there: {OpenContainers(drop)}"),
    ];

    // When the agent creates its first network, it adds rules to Docker's firewall tables that accept the cluster's
    // traffic. So drops in these tables are reported only after that. The agent cannot change rules of iptables-legacy,
    // so drops there are always reported.
    internal static IEnumerable<Finding> Of(MachineFacts facts) =>
    [
        .. facts.Drops.Where(drop => drop.Legacy || !drop.DockerUser || facts.InUse).Select(drop => new Finding
        {
            Subject = Subject, Part = drop.Uncertain ? "uncertain" : "", Remedy = OpenContainers(drop),
            Problem = $"{PlaceOf(drop)} has a rule that drops the packets of containers"
                + $"{(drop.Uncertain ? ", unless an earlier rule accepts them" : "")}: {drop.Rule}",
        }),
        .. facts.ClosedRoutes.Where(drop => !drop.Uncertain).GroupBy(PlaceOf).Select(drops => new Finding
        {
            Subject = Subject, Part = "routes", Remedy = OpenRoutes(drops.First()),
            Problem = $"{drops.Key} closes TCP port {string.Join(" and ", drops.Select(drop => drop.Port))}, so "
                + "clients cannot reach HTTP routes at this machine",
        }),
    ];

    private static string PlaceOf(FirewallDrop drop) => $"{(drop.Legacy ? IptablesOf(drop) : drop.Table)} {drop.Chain}";

    private static string IptablesOf(FirewallDrop drop) => drop.Legacy ? "iptables-legacy" : "iptables";

    private static string OpenContainers(FirewallDrop drop) => drop switch
    {
        { Ufw: true } => string.Join("; ", UfwForContainers),
        { Table: "inet firewalld" } => $"{FirewalldForContainers}; {Reload}",
        { Table: "ip filter", Chain: "FORWARD" } =>
            ByIptables(drop, drop is { Legacy: true, DockerUser: true } ? "DOCKER-USER" : drop.Chain,
                "-i 'orc+'", "-o 'orc+'"),
        _ => ByNft(drop, "iifname 'orc*'", "oifname 'orc*'"),
    };

    private static string OpenRoutes(FirewallDrop drop) => drop switch
    {
        { Ufw: true } => string.Join("; ", UfwForRoutes),
        { Table: "inet firewalld" } => $"{FirewalldForRoutes}; {Reload}",
        { Table: "ip filter", Chain: "INPUT" } =>
            ByIptables(drop, drop.Chain, "-p tcp -m multiport --dports 80,443", "-p udp --dport 443"),
        _ => ByNft(drop, "tcp dport '{ 80, 443 }'", "udp dport 443"),
    };

    private static string ByIptables(FirewallDrop drop, string chain, params string[] conditions) =>
        string.Concat(conditions.Select(each => $"{IptablesOf(drop)} -I {chain} {each} -j ACCEPT; ")) + Lasting;

    private static string ByNft(FirewallDrop drop, params string[] conditions) =>
        string.Concat(conditions.Select(each => $"nft insert rule {drop.Table} {drop.Chain} {each} accept; "))
        + "and in /etc/nftables.conf";
}

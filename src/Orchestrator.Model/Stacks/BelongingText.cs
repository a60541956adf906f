namespace Orchestrator.Model.Stacks;

/// <summary>Describes what hangs on the name of a stack.</summary>
public static class BelongingText
{
    private const int MaxNames = 10;

    /// <summary>Returns whether the removal of a stack leaves this kind.</summary>
    public static bool Stays(Belonging belonging) =>
        belonging.Kind is not (BelongingKind.Stack or BelongingKind.Preview or BelongingKind.Network);

    public static bool IsRole(Belonging belonging) =>
        belonging.Kind is BelongingKind.User or BelongingKind.Group or BelongingKind.Token;

    /// <summary>Returns a copy without the names that only the cluster's owner may list.</summary>
    public static IEnumerable<Belonging> ForOthers(IEnumerable<Belonging> all) => all
        .Select(each => each.Kind is BelongingKind.Preview or BelongingKind.Volume or BelongingKind.Schedule
            ? each : new Belonging { Kind = each.Kind })
        .Distinct();

    /// <summary>Returns a phrase for each kind, such as "volumes: shop_data, shop_cache".</summary>
    public static IEnumerable<string> Describe(IEnumerable<Belonging> all) =>
        from belonging in all
        group belonging.Name by belonging.Kind into kind
        let names = kind.Where(name => name.Length > 0).ToList()
        let rest = names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : ""
        select names.Count == 0 || kind.Key is BelongingKind.Policy or BelongingKind.Silence ? NameOf(kind.Key)
            : $"{NameOf(kind.Key)}: {string.Join(", ", names.Take(MaxNames))}{rest}";

    public static string DescribeInheritance(string stack, IEnumerable<Belonging> all) =>
        $"the name {stack} still has what a removed stack has left ("
        + string.Join("; ", Describe(all.Where(Stays)).Append("logs and audit records"))
        + $"); if another team gets the name, the cluster's owner must first run `orc stack end {stack}`";

    private static string NameOf(BelongingKind kind) => kind switch
    {
        BelongingKind.Stack => "the stack",
        BelongingKind.Preview => "previews",
        BelongingKind.Network => "networks",
        BelongingKind.Source => "Git sources",
        BelongingKind.Volume => "volumes",
        BelongingKind.Secret => "generated secrets",
        BelongingKind.Schedule => "backup schedules",
        BelongingKind.User => "roles of users",
        BelongingKind.Group => "roles of groups",
        BelongingKind.Token => "roles of tokens",
        BelongingKind.Policy => "permissions, quota or isolation policy",
        BelongingKind.Guest => "permissions of other stacks",
        BelongingKind.Channel => "alert channels",
        _ => "silences of alerts",
    };
}

namespace Orchestrator.Model.Egress;

/// <summary>Reads the lists of destinations that a service may reach outside its networks.</summary>
public static class EgressLists
{
    public const int EntriesMost = 256;

    /// <summary>The limits of <see cref="EgressRefusals"/> in one report of a node.</summary>
    public const int ReportedServicesMost = 100, TargetsMost = 5, TargetLengthMost = 253;

    /// <summary>The name of the entry for the internet in errors.</summary>
    public const string InternetFeature = "the egress entry '*'";

    public static bool HasInternet(EgressList? list) =>
        list?.Allowed.Any(text => text is "*" or ['*', ':', ..]) == true;

    /// <summary>A name server chooses the addresses that listed names open. So the entry for the internet allows one
    /// only in a list without names.</summary>
    public static bool AllowsNameServer(EgressList list, string server) => Covers(list, server)
        || (EgressEntry.Parse(server) is { Network: not null } wanted && Entries(list) is var entries
            && entries.All(entry => entry.Name is null) && entries.Any(entry => entry.Admits(wanted)));

    /// <summary>Returns the lists that are set. A destination must be in each of them.</summary>
    public static IReadOnlyList<EgressList> Of(ServiceSpec spec) =>
        [.. new[] { spec.Egress, spec.DemandedEgress }.OfType<EgressList>()];

    /// <summary>Returns the entries that all lists cover, or null if there is no list.</summary>
    public static EgressList? Intersect(IReadOnlyList<EgressList> lists)
    {
        if (lists.Count <= 1)
            return lists.SingleOrDefault();
        var entries = lists.SelectMany(list => list.Allowed).Distinct();
        return new EgressList { Allowed = { entries.Where(entry => lists.All(list => Covers(list, entry))) } };
    }

    /// <summary>Leaves out invalid entries, so they allow nothing.</summary>
    public static IReadOnlyList<EgressEntry> Entries(EgressList list) =>
        [.. list.Allowed.Take(EntriesMost).Select(EgressEntry.Parse).OfType<EgressEntry>().Distinct()];

    /// <summary>Returns whether one entry of the list allows all that the given entry allows. A network never covers a
    /// name.</summary>
    public static bool Covers(EgressList list, string entry) =>
        EgressEntry.Parse(entry) is { } wanted && Entries(list).Any(allowed => allowed.Covers(wanted));

    /// <summary>Returns whether two lists have the same entries, in any order and spelling.</summary>
    public static bool AreAlike(EgressList? one, EgressList? other) =>
        one is not null && other is not null && one.Allowed.Count <= EntriesMost
        && one.Allowed.Select(EgressEntry.Parse).ToHashSet().SetEquals(other.Allowed.Select(EgressEntry.Parse));
}

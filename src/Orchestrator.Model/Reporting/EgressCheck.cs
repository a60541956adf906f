using Orchestrator.Model.Egress;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits and adds up what nodes report about refused egress.</summary>
public static class EgressCheck
{
    // The sum of all nodes cannot overflow with this limit.
    private const ulong CountMost = 1UL << 40;

    /// <param name="isThere">Tells whether the node has a replica of a service.</param>
    public static IEnumerable<EgressRefusals> Check(IEnumerable<EgressRefusals> reported, Predicate<string> isThere) =>
        from each in reported.Take(EgressLists.ReportedServicesMost).DistinctBy(each => each.ServiceId)
        where isThere(each.ServiceId)
        select new EgressRefusals
        {
            ServiceId = each.ServiceId,
            Targets = { each.Targets.Take(EgressLists.TargetsMost).Where(IsPlain).Select(Protect) },
            Packets = Math.Min(each.Packets, CountMost), Questions = Math.Min(each.Questions, CountMost),
        };

    public static Dictionary<string, EgressRefusals> SumByService(IEnumerable<EgressRefusals> all) =>
        all.GroupBy(each => each.ServiceId).ToDictionary(own => own.Key, own => new EgressRefusals
        {
            ServiceId = own.Key, Packets = (ulong)own.Sum(each => (long)each.Packets),
            Questions = (ulong)own.Sum(each => (long)each.Questions),
            Targets = { own.SelectMany(each => each.Targets).Distinct().Take(2 * EgressLists.TargetsMost) },
        });

    private static string Protect(string target) => new PrivateText(target).ToString();

    // A container chooses these texts, and people read them in terminals.
    private static bool IsPlain(string target) => target.Length is > 0 and <= EgressLists.TargetLengthMost
        && target.All(c => char.IsAsciiLetterOrDigit(c) || ".-_:[]/?".Contains(c));
}

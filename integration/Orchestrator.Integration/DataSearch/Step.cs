namespace Orchestrator.Integration.DataSearch;

/// <summary>Events that begin in a healthy cluster. The step ends when the cluster is healthy again.</summary>
/// <param name="Saves">True if the backups and the images of disks are made anew before the step.</param>
/// <param name="Dice">Seeds the choices of the operator, such as the order in which machines return.</param>
internal sealed record Step(IReadOnlyList<Incident> Incidents, Outage Outage, bool Saves, int Dice)
{
    public bool ReplacesNode => Has(Act.RemoveNode) || Has(Act.ScrapNode) || Has(Act.Leave);

    public bool Has(Act act) => Incidents.Any(incident => incident.Act == act);

    public override string ToString() => $"{string.Join(", ", Incidents)}; outage {Outage}";
}

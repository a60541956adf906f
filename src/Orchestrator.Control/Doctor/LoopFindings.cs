using Orchestrator.Model;

namespace Orchestrator.Control.Doctor;

/// <summary>Reports the loops of a server that keep failing.</summary>
internal static class LoopFindings
{
    public static IEnumerable<Finding> Of(string hostname, IEnumerable<string> troubles) =>
        from trouble in troubles
        select new Finding
        {
            Machine = hostname, Subject = "loop", Problem = trouble, RemedyKind = RemedyKind.CheckMachine,
            Remedy = "the log of the server on this machine has the error; the loop begins again by itself",
            Part = PartOf(trouble),
        };

    /// <summary>Returns the words that name the loop, so that another error raises no second alert.</summary>
    public static string PartOf(string trouble) => trouble.Split(" keeps ")[0];
}

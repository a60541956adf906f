using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Model.Doctor;

/// <summary>Knows the findings that ask for work while everything still works. They raise alerts, but fail no script.
/// </summary>
public static class Reminders
{
    /// <summary>Moves the reminders of an examination from its findings to its questions.</summary>
    public static void MoveToQuestions(ExamineResponse response, ClusterState state, long nowMs)
    {
        // The finding of an orphaned Git source has the subject of that source's other problems.
        var orphans = Orphans.Findings(state, nowMs).ToHashSet();
        var byKind = response.Findings.ToLookup(finding => orphans.Contains(finding)
            || finding.Subject is Expiries.Subject or MadeAccess.Subject or LibraryChecks.Subject);
        response.Questions.Add(byKind[true]);
        response.Findings.Clear();
        response.Findings.Add(byKind[false]);
    }
}

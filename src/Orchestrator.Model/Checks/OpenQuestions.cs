using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Keeps the questions visible that nobody has answered, for as long as they are true.</summary>
public static class OpenQuestions
{
    private const long DayMs = 24 * 60 * 60 * 1000, WeekMs = 7 * DayMs;

    /// <summary>Returns the operations that record the questions of a change.</summary>
    public static IEnumerable<Operation> Record(
        ClusterState state, IEnumerable<ChangeFinding> findings, Func<ChangeFinding, bool> isAccepted, long nowMs) =>
        from finding in findings
        where finding.Weight == FindingWeight.Question
        group finding by finding.Stack into asked
        let note = new NoteQuestions
        {
            Stack = asked.Key, Added = { asked.Where(each => !isAccepted(each)).Select(each => Store(each, nowMs)) },
            Ended = { asked.Where(isAccepted).Select(each => each.Id) },
        }
        select new Operation { NoteQuestions = note };

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
        OfRecords(state, nowMs).Concat(MemberChecks.FindSharedNodes(state)).Concat(ReplicaChecks.FindSplit(state));

    private static IEnumerable<Finding> OfRecords(ClusterState state, long nowMs) =>
        from stack in state.Stacks.Values
        from question in stack.Questions
        let service = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, question.Service))
        let shown = OfSharedPath(state, service, question)
            ?? OfProject(stack, question, nowMs)
            ?? OfEmptyMount(state, service, question, nowMs)
            ?? MountQuestions.Find(state, service, question, nowMs)
            ?? UnusedBackupChecks.FindOpen(state, service, question, nowMs)
            ?? PasswordChecks.FindOpen(stack.Name, question, nowMs)
        where shown is not null
        select new Finding(shown) { Subject = question.Kind, Stack = stack.Name, About = question.Subject };

    private static OpenQuestion Store(ChangeFinding finding, long nowMs) => new OpenQuestion
    {
        Id = finding.Id, Kind = finding.Kind.Name, Service = finding.Service, Subject = finding.Subject,
        NodeId = finding.NodeId, AtMs = nowMs,
    };

    private static Finding? OfSharedPath(ClusterState state, Service? service, OpenQuestion question)
    {
        if (question.Kind != FindingKind.SharedPath.Name || service is null
            || WriterChecks.FindSharer(state, service, question.Subject) is not { } other)
            return null;
        return new Finding
        {
            Problem = $"{service.Id} and {other.Id} both write to {MountedData.Describe(question.Subject)}",
            Remedy = DatabasePaths.AreWrittenBy(service.Spec) ? "mount other data"
                : $"mount other data, or add x-orc-volume-overlap to {service.Id} if they can share their files",
        };
    }

    // A volume that began empty becomes the data of its service, so that question ends after a while.
    private static Finding? OfEmptyMount(ClusterState state, Service? service, OpenQuestion question, long nowMs)
    {
        var name = question.Subject;
        if (question.Kind != FindingKind.EmptyMount.Name || service is null
            || !MountedData.Of(service.Stack, service.Spec, 1).Exists(mount => mount.Overlaps(name)))
            return null;
        var sources = EmptyMountChecks.FindSources(state, service.Stack, service.Spec, name);
        var isAway = sources.Count > 0 && state.ReplicasOf(service.Id).All
            .Any(replica => replica.IsLive() && !sources.Exists(node => node.Id == replica.NodeId));
        if (!isAway && (DataPaths.IsPath(name) || nowMs - question.AtMs >= WeekMs))
            return null;
        return new Finding
        {
            Problem = $"{service.Id} has begun without the files of {MountedData.Describe(name)}",
            Remedy = !isAway ? "compare the name with orc volume ls"
                : !VolumeNames.Tying(service.Stack, service.Spec, 1).Any() ? HolderChecks.Remedy
                : $"move its data to {sources[0].Hostname} with orc volume move",
        };
    }

    // No later command says that the removal was meant, so the question ends after a while.
    private static Finding? OfProject(Stack stack, OpenQuestion question, long nowMs)
    {
        var id = ServiceIds.Of(stack.Name, question.Service);
        if (question.Kind == FindingKind.OtherDirectory.Name && nowMs - question.AtMs < DayMs)
            return new Finding
            {
                Problem = $"an apply from another directory has removed or replaced {id}",
                Remedy = $"if that was another project, run orc rollback {stack.Name}/, and give it a name",
            };
        return null;
    }
}

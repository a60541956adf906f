using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Model.Sources;

/// <summary>Finds the tokens, contexts and Git sources whose makers lack their rights now.</summary>
public static class Orphans
{
    public static IEnumerable<MadeAccess> In(ClusterState state, long nowMs) => MadeAccess.OrphansIn(state, nowMs)
        .Concat(state.Sources.Values.Select(source => Of(state, source, nowMs)).Where(made => made.IsOrphan));

    /// <summary>A source that has met its lack of rights reports that itself, as the same alert.</summary>
    public static IEnumerable<Finding> Findings(ClusterState state, long nowMs) =>
    [
        .. MadeAccess.OrphansIn(state, nowMs).Select(made => made.Finding), .. MadeAccess.FindUnconfirmed(state, nowMs),
        .. from source in state.Sources.Values
           where source.Paused || source.Problem?.Kind != GitProblemKind.Rights
           let made = Of(state, source, nowMs)
           where made.IsOrphan
           select made.Finding,
    ];

    /// <summary>Names the orphans that a change makes.</summary>
    public static IEnumerable<string> WarningsOf(ClusterState before, ClusterState after, long nowMs) =>
        In(after, nowMs).Select(made => made.Warning).Except(In(before, nowMs).Select(made => made.Warning));

    public static MadeAccess Of(ClusterState state, GitSource source, long nowMs)
    {
        var maker = new Maker(source.Owner, state.Accounts, state.Access, nowMs);
        var stacks = SourceAccess.StacksOf(source);
        var rights = new Rights([.. stacks.Select(stack => new Grant { Stack = stack, Role = UserRole.Deployer })]);
        var rests = !maker.Rights.HasAnywhere(Right.Deploy) || !maker.Rights.Includes(rights);
        var name = AccountRecords.NameOf(source.Owner);
        var finding = new Finding(SourceFindings.Of(source, "poll", "", $"run `orc git set {source.Name} --take-over`"))
        {
            Problem = $"{name} has added the source {source.Name}, "
                + (rests ? "which now rests" : "and that context has expired"),
        };
        return new MadeAccess(name, rests || maker.HasExpired, finding);
    }
}

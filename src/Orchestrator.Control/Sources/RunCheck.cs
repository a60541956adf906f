using Orchestrator.Control.Calls;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Sources;

/// <summary>Records all that a run lacks, where its apply would stop at the first thing. It refuses only missing
/// variables, because the apply itself checks the rest.</summary>
internal sealed class RunCheck(SourceLookup lookup, StackCalls stacks)
{
    public async Task<Nothing> CheckAsync(CheckRunRequest request, Caller caller, CancellationToken stop)
    {
        var state = lookup.State;
        if (GitRuns.FindRun(state, caller.Login) is not { IsRepair: false } run)
            return new Nothing();
        var (source, findings) = (caller.Login!.Run.Source, request.Findings ?? new RunFindings());
        bool IsOptional(StackNeed need) => need.Kind == StackNeedKind.Variable
            && request.UnsetNames.Contains(need.Name) && RunNeeds.MayStayUnset(state, run, need.Name);
        var needs = run.IsForced ? [] : findings.Needs.Where(need => !IsOptional(need)).ToList();
        findings.Needs.Clear();
        findings.Needs.Add(needs);
        if (run.Pull is null && request.Spec is { } spec && IsWellFormed(spec, run))
            findings.Needs.Add(FindPermits(state, request, caller).Concat(RunNeeds.FindExternal(state, spec)));

        findings = RunNotes.Merge(null, findings);
        var note = new GitRun { Number = run.Number, Login = caller.Login.Id, Findings = findings };
        await lookup.CommitAsync(source, new ChangeSource { Note = note }, caller, stop);
        if (!findings.Needs.Any(RunNeeds.IsVariable))
            return new Nothing();
        throw Refusals.Precondition(run.Pull is null ? RunNeeds.Explain(source, findings.Needs)
            : $"{RunNeeds.Describe(findings.Needs)}; give a default, or set --preview-env-file for the source");
    }

    private static bool IsWellFormed(StackSpec spec, GitRun run) => spec.Name == run.Stack
        && spec.Services.Count <= SpecRules.ServicesMax && spec.Services.All(service => service.Container is not null);

    private IEnumerable<StackNeed> FindPermits(ClusterState state, CheckRunRequest request, Caller caller)
    {
        var (spec, confinement) = (request.Spec, stacks.Confine(caller, state));
        CleaningJobs.Drop(spec);
        SentMounts.Set(spec, source => request.Paths.Where(path => path.Sources.Contains(source) && Exists(path))
            .Select(path => new SentFiles { Path = path.Path, Delivery = path.Delivery }).FirstOrDefault());
        PrivateFiles.Move(spec, confinement.MayReadOnNodes);
        return confinement.FindLacking(spec, request.BuiltImages)
            .Where(need => !request.UnsetTexts.Any(text => MayComeFrom(need, text)))
            .Select(need => Convert(need, request));
    }

    // Without its variable, ${MEDIA}/films would ask for the permit path:/films.
    private static bool MayComeFrom(Need need, string text) => need.Value.Length > 0 && text.Length > 0
        && (DataPaths.Normalize(text).Contains(need.Value, StringComparison.Ordinal)
            || need.Value.Contains(text, StringComparison.Ordinal));

    private static StackNeed Convert(Need need, CheckRunRequest request)
    {
        var lacked = request.Paths.FirstOrDefault(path =>
            path.Path == need.Value && PrivateFiles.IsReadOnly(path.Delivery) && !Exists(path));
        if (lacked is null || !DataPaths.IsInRepository(lacked.Path))
            return new StackNeed { Kind = StackNeedKind.Permit, Name = need.Permit, Place = need.Field };
        var name = string.Join('/', lacked.Path[DataPaths.GitRoot.Length..].Split('/').Skip(2));
        return new StackNeed { Kind = StackNeedKind.Path, Name = name, Place = need.Field };
    }

    private static bool Exists(OfferedPath path) => !path.Digest.IsEmpty || path.Problem.Length > 0;
}

using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>A spec that is ready to be applied.</summary>
/// <param name="State">The state against which it was checked.</param>
/// <param name="Contents">The encrypted secrets and files that the state lacks.</param>
internal sealed record ResolvedStack(
    StackSpec Spec, ClusterState State, IReadOnlyList<Secret> Contents, ProjectAnswer Files)
{
    private const int UnsetMost = 500, MaxGaps = 2000, NameLengthMost = 200;

    /// <summary>The objects that the client has sent, if they are not the whole stack.</summary>
    public IReadOnlyList<string> Parts { get; init; } = [];

    /// <summary>Null unless the stack returns to an earlier apply.</summary>
    public ReturnPlan? Return { get; init; }

    public bool Reverts => Return is not null;

    /// <summary>The generated secret whose value the user replaces, or an empty text.</summary>
    public string RotatedSecret { get; init; } = "";

    /// <summary>For a rollback: the commit of the apply to which the stack returns.</summary>
    public GitOrigin? EarlierOrigin { get; init; }

    /// <summary>The specs that a client of Docker has sent for services of the part.</summary>
    public Dictionary<string, string> DockerSpecs { get; init; } = [];

    public PreviewOptions? Preview { get; init; }

    public PreviewData? PreviewData { get; init; }

    public PreviewStatus? PlannedPreview { get; init; }

    public ApplyWay Way { get; init; }

    /// <summary>True if the spec comes from an exported file, or from the text that the cluster keeps.</summary>
    public bool IsEdit { get; init; }

    /// <summary>The revision that the client expects, or null if it accepts any.</summary>
    public ulong? ExpectedEdit { get; init; }

    /// <summary>The version of the text that the cluster keeps for this apply; empty if there is none.</summary>
    public string TextVersion { get; init; } = "";

    public IReadOnlyList<string> HomePermits { get; init; } = [];

    /// <summary>The operations that give anonymous volumes the names which the spec has for them.</summary>
    public IReadOnlyList<Operation> Renames { get; init; } = [];

    /// <summary>Null if the nodes were not asked.</summary>
    public HolderList? Holders { get; init; }

    /// <summary>Null if the apply concerns the whole stack.</summary>
    public ScopedApply? Scope { get; init; }

    /// <summary>The services that get new replicas, although their specs do not ask for that.</summary>
    public IReadOnlyList<Service> Restarted => [.. Scope?.FindRestarted(Spec) ?? []];

    /// <summary>True if the spec must first come up on a copy of the data.</summary>
    public bool Rehearses { get; init; }

    /// <summary>The time in which that copy must be up. Null means the usual limits of an apply.</summary>
    public TimeSpan? RehearsalLimit { get; init; }

    /// <summary>Null unless a rollback also brings the data of this moment.</summary>
    public SavedMoment? Moment { get; init; }

    public Consent Consent { get; init; } = Consent.None;

    public ChangeFacts Facts { get; init; } = ChangeFacts.None;

    /// <summary>Null if the stack keeps the record of its project.</summary>
    public ProjectRecord? Project { get; private init; }

    /// <summary>Adds what the client has found in the project. An exported file does not come from the project.
    /// </summary>
    public ResolvedStack With(ProjectFacts? project)
    {
        if (project is null)
            return this;
        var unset = project.Unset.Where(each => each.Name.Length <= NameLengthMost).Take(MaxGaps).ToList();
        var empty = project.Empty.Take(MaxGaps).ToList();
        var record = new ProjectRecord
        {
            Unset = { unset.Select(each => each.Name).Distinct().Take(UnsetMost) },
            Home = StackHomes.After(State, Spec, project.Home), Gaps = MarkGaps(ValueGap.All(Spec, unset, empty)),
        };
        record.Origins.Add(project.Origins.Where(IsShort).Take(UnsetMost).ToDictionary());
        AddSource(record, project);
        var isRecorded = !IsEdit || TextVersion.Length > 0;
        var facts = Facts with
        {
            Unset = unset,
            Empty = empty,
            IgnoredLabels = project.IgnoredLabels,
            IsNamedByDirectory = project.IsNamedByDirectory,
            NamedBy = project.NamedBy,
        };
        return this with { Facts = facts, Project = isRecorded ? record : null };
    }

    // A mark says that the user has accepted an empty variable. An apply does not check the services that it leaves
    // alone, so their new empty variables get no mark.
    private GapMarks? MarkGaps(IEnumerable<ValueGap> gaps)
    {
        var known = State.Stacks.GetValueOrDefault(Spec.Name)?.Project;
        var applied = gaps.Where(gap => !gap.IsWritten
            && (Scope?.Kept.ContainsKey(gap.Service) != true || gap.IsIn(known)));
        return State.FormatLevel < FormatLevel.Eighth ? null
            : new GapMarks { Marks = { applied.Select(gap => gap.Mark).Distinct() } };
    }

    // Only an apply from a directory tells where the stack comes from, so no other way replaces its facts.
    private void AddSource(ProjectRecord record, ProjectFacts project)
    {
        var known = State.Stacks.GetValueOrDefault(Spec.Name)?.Project;
        var isOfDirectory = project.Identity?.CalculateSize() <= NameLengthMost;
        record.Identity = isOfDirectory ? project.Identity : known?.Identity;
        if (isOfDirectory && State.FormatLevel >= FormatLevel.Eighth && project.Files.Length <= NameLengthMost)
            record.Files = project.Files;
        if ((isOfDirectory || record.Identity is null) && State.FormatLevel >= FormatLevel.Eighth
            && project.NamedBy.Length <= NameLengthMost)
            record.NamedBy = project.NamedBy;
        else if (known is { HasNamedBy: true })
            record.NamedBy = known.NamedBy;
    }

    private static bool IsShort(KeyValuePair<string, string> origin) =>
        Math.Max(origin.Key.Length, origin.Value.Length) <= NameLengthMost;

    public ResolvedStack Remark(FindingKind kind, IEnumerable<string> sentences) =>
        this with { Facts = Facts with { Remarks = [.. Facts.Remarks, .. ChangeFinding.NotesOf(kind, sentences)] } };

    public ResolvedStack Keep(Secret? text) => text is null ? this : this with
    {
        TextVersion = text.Version,
        Contents = State.Secrets.ContainsKey(text.Version) ? Contents : [.. Contents, text],
    };

    /// <summary>Returns the changes that an apply makes.</summary>
    public IReadOnlyList<PlannedAction> Plan() =>
    [
        .. WithRestarts(StackPlan.Compute(State, Spec, starts: !IsEdit, Scope?.Unstarted)),
        .. Files.Edits.Select(edits => new PlannedAction
        {
            Verb = PlannedVerb.Update, Kind = "directory", Name = edits.Path, Fields = { edits.Lines },
        }),
    ];

    private IEnumerable<PlannedAction> WithRestarts(IEnumerable<PlannedAction> actions)
    {
        var restarted = Restarted.Select(service => service.Name).ToHashSet();
        return actions.Select(action => action.Kind == "service" && restarted.Contains(action.Name)
            ? new PlannedAction(action) { Verb = PlannedVerb.Replace } : action);
    }
}

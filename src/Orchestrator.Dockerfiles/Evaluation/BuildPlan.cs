using System.Globalization;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Dockerfiles.Variables;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Finds the stages of a Dockerfile that a build needs, and evaluates their steps. A build for several
/// platforms needs a plan for each platform.</summary>
public sealed class BuildPlan
{
    private BuildPlan(Dockerfile dockerfile, BuildSettings settings)
    {
        Dockerfile = dockerfile;
        Settings = settings;
        Variables = GlobalVariables.Of(dockerfile, settings, Text);
        Stages = [.. dockerfile.Stages.Select(Plan)];
        Target = Stages[StageReferences.Target(dockerfile, settings.Target)];
        SourceDateEpoch = Epoch();
    }

    public Dockerfile Dockerfile { get; }

    public BuildSettings Settings { get; }

    public IReadOnlyList<PlannedStage> Stages { get; }

    public PlannedStage Target { get; }

    /// <summary>The time stamp for the image and its new files, from the argument SOURCE_DATE_EPOCH. Null: they get the
    /// present time.</summary>
    public DateTimeOffset? SourceDateEpoch { get; }

    internal IReadOnlyDictionary<string, string> Variables { get; }

    internal ExpandedText Text { get; } = new();

    /// <exception cref="DockerfileException">A stage does not exist, or a variable of FROM is missing.</exception>
    public static BuildPlan Create(Dockerfile dockerfile, BuildSettings settings) => new(dockerfile, settings);

    /// <summary>Returns the stages that the target needs, in the order of the file. ONBUILD instructions of base images
    /// can need further stages. These are unknown before the build, so the builder starts a stage when a step names
    /// it.</summary>
    public IReadOnlyList<PlannedStage> NeededStages()
    {
        var needed = new HashSet<int>();
        Add(Target.Index);
        return [.. Stages.Where(s => needed.Contains(s.Index))];

        void Add(int stage)
        {
            if (needed.Add(stage))
                foreach (var other in Stages[stage].Needs)
                    Add(other);
        }
    }

    /// <summary>Returns the images that the target needs, as the Dockerfile names them.</summary>
    public IReadOnlyList<string> Images() =>
        [.. NeededStages().SelectMany(s => s.Sources).Where(s => s.Stage is null && s.Name != "scratch")
            .Select(s => s.Name).Except(Settings.Contexts).Distinct()];

    /// <summary>Returns the names of `--build-arg` that no ARG declares.</summary>
    public IReadOnlyList<string> UnusedArguments()
    {
        var declared = Dockerfile.GlobalArguments.Concat(Dockerfile.Stages.SelectMany(s => s.Instructions))
            .Where(i => i.Name == "ARG").SelectMany(NamesOf);
        return [.. Settings.Arguments.Keys.Except(declared).Where(name => !GlobalVariables.IsProxy(name)
            && !Variables.ContainsKey(name) && name != "SOURCE_DATE_EPOCH"
            && !name.StartsWith("BUILDKIT_", StringComparison.Ordinal))];
    }

    /// <summary>Begins the evaluation of a stage.</summary>
    /// <param name="baseConfig">The config of the base; null for `scratch`.</param>
    /// <param name="baseStage">The finished evaluation of the base if the base is a stage. The new stage inherits its
    /// arguments.</param>
    /// <exception cref="DockerfileException">A trigger of the base image is malformed.</exception>
    public StageEvaluation Begin(
        PlannedStage stage, ExecutionParameters? baseConfig, StageEvaluation? baseStage = null) =>
        new(this, stage, baseConfig ?? new ExecutionParameters(), baseStage);

    private List<string> NamesOf(Instruction arg) => Errors.At(
        Dockerfile.Name, arg.Line, () => ArgumentWords.Read(arg, Dockerfile.Escape).Select(a => a.Key).ToList());

    private PlannedStage Plan(Stage stage)
    {
        var origin = Errors.At(Dockerfile.Name, stage.From.Line, () => Base(stage));
        var triggers = origin.Stage is { } at
            ? Dockerfile.Stages[at].Instructions.Select(i => i.Trigger).OfType<Instruction>() : [];
        var sources = StageReferences.In(Dockerfile, Settings, stage.Index, triggers.Concat(stage.Instructions));
        return new PlannedStage(
            stage.Index, stage.Name ?? stage.Index.ToString(CultureInfo.InvariantCulture), stage.From.Line, origin,
            Errors.At(Dockerfile.Name, stage.From.Line, () => PlatformOf(stage)),
            [origin, .. sources]);
    }

    private FileOrigin Base(Stage stage)
    {
        var name = Expand(stage.Base);
        return name.Length > 0 ? StageReferences.Base(Dockerfile, Settings, stage.Index, name)
            : throw new FormatException($"the image \"{stage.Base}\" is empty after variables are replaced; "
                + "declare the variable with ARG and a value before the first FROM");
    }

    private Platform? PlatformOf(Stage stage) => stage.From.Flag("platform") is { } platform
        ? PlatformNames.Parse(Expand(platform), platform) : null;

    private string Expand(string text) =>
        VariableExpansion.Word(text, Dockerfile.Escape, name => Variables.GetValueOrDefault(name));

    private DateTimeOffset? Epoch()
    {
        var text = Settings.Arguments.GetValueOrDefault("SOURCE_DATE_EPOCH")
            ?? Variables.GetValueOrDefault("SOURCE_DATE_EPOCH");
        if (string.IsNullOrEmpty(text))
            return null;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds() ? DateTimeOffset.FromUnixTimeSeconds(seconds)
            : throw new DockerfileException(Dockerfile.Name, 1,
                $"SOURCE_DATE_EPOCH is \"{text}\"; expected seconds since 1970, such as 1700000000");
    }
}

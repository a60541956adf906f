using System.Text.Encodings.Web;
using System.Text.Json;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Compares the config and the steps of each case with the expected ones.</summary>
public sealed class DockerfileCaseTests
{
    private static readonly JsonSerializerOptions s_json = new(OciJson.Default.Options)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static TheoryData<string> Cases => [.. DockerfileCase.All];

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_dockerfile_gives_the_expected_config_and_steps(string name)
    {
        var @case = new DockerfileCase(name);
        var plan = BuildPlan.Create(Dockerfile.Parse(@case.Text, "Dockerfile"), @case.Settings);
        var steps = new StepText();
        var evaluations = new Dictionary<int, StageEvaluation>();
        foreach (var stage in plan.NeededStages())
            evaluations[stage.Index] = Evaluate(plan, stage, evaluations, steps);
        var config = JsonSerializer.Serialize(evaluations[plan.Target.Index].Config, s_json) + "\n";
        Assert.Multiple(
            () => Golden.AssertEqual(@case.ConfigFile, config),
            () => Golden.AssertEqual(@case.StepsFile, steps.ToString()));
    }

    private static StageEvaluation Evaluate(
        BuildPlan plan, PlannedStage stage, Dictionary<int, StageEvaluation> evaluations, StepText steps)
    {
        var baseStage = stage.Base.Stage is { } index ? evaluations[index] : null;
        var evaluation = plan.Begin(
            stage, stage.IsScratch ? null : baseStage?.Config ?? DockerfileCase.Base, baseStage);
        steps.Begin(stage);
        while (evaluation.Next() is { } step)
            steps.Add(step);
        return evaluation;
    }
}

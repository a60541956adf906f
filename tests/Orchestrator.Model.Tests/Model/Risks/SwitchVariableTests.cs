using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A script may switch a variable off, but a missing file must not empty a password.</summary>
public sealed class SwitchVariableTests
{
    private const string WithValue = "environment: {MODE: '${MODE}'}", OnlyName = "environment: [MODE]";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory, InlineData(WithValue), InlineData(OnlyName)]
    public void A_switch_from_the_shell_is_a_question_that_stays_until_it_is_set_again(string keys)
    {
        Apply(keys, shell: "on");

        Assert.Equal(FindingKind.UnsetVariable, Assert.Single(Apply(keys)).Kind);

        Assert.Contains("MODE is no longer set", Assert.Single(_shop.Questions).Problem);
        Apply(keys, shell: "on");
        Assert.Empty(_shop.Questions);
    }

    [Theory]
    [InlineData(WithValue, null, "lost-value")]
    [InlineData(WithValue, "OTHER=1", "unset-variable")]
    [InlineData(OnlyName, null, "unset-variable")]
    public void A_value_from_a_file_is_a_risk_only_if_the_file_is_missing(string keys, string? file, string kind)
    {
        Apply(keys, file: "MODE=on");

        Assert.Equal(kind, Assert.Single(Apply(keys, file: file)).Kind.Name);
    }

    [Fact]
    public void A_value_of_the_last_release_counts_as_one_from_the_usual_file()
    {
        _shop.Apply(Specs.Service("app", image: "app").With(spec => spec.Container.Environment["MODE"] = "on"));

        Assert.Equal(FindingKind.LostValue, Assert.Single(Apply(WithValue)).Kind);
    }

    private IReadOnlyList<ChangeFinding> Apply(string keys, string? shell = null, string? file = null)
    {
        var files = new Dictionary<string, string?>
        {
            ["compose.yaml"] = $"name: shop\nservices: {{app: {{image: app, {keys}}}}}", [".env"] = file,
        };
        Stream? Open(string path) => files.GetValueOrDefault(Path.GetFileName(path)) is { } text
            ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var variables = shell is null ? [] : new Dictionary<string, string> { ["MODE"] = shell };
        var loaded = ComposeLoader.Load(new ComposeRequest("/shop", Open, variables) { Files = ["compose.yaml"] });
        _shop.Facts = new ChangeFacts { Unset = loaded.Facts.Unset, VariableFiles = loaded.Facts.VariableFiles };
        var put = Specs.Put(loaded.Spec!);
        put.PutStack.Project = new ProjectRecord
        {
            Unset = { loaded.Facts.Unset.Select(unset => unset.Name) }, Origins = { loaded.Facts.Origins },
        };
        return _shop.DoAsScript(put);
    }
}

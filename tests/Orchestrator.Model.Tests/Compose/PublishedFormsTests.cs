using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Forms of published files that Docker Compose accepts.</summary>
public sealed class PublishedFormsTests
{
    [Theory]
    [InlineData("", "all")]
    [InlineData("environment: [NVIDIA_VISIBLE_DEVICES=all]", "all")]
    [InlineData("environment: ['NVIDIA_VISIBLE_DEVICES=0,2']", "0,2")]
    [InlineData("environment: [NVIDIA_VISIBLE_DEVICES=none]", "")]
    [InlineData("gpus: [{device_ids: ['1']}]", "1")]
    [InlineData("environment: [NVIDIA_VISIBLE_DEVICES=GPU-fef8089b]", "GPU-fef8089b")]
    [InlineData("environment: ['NVIDIA_VISIBLE_DEVICES=the first']", null)]
    public void The_runtime_nvidia_gives_the_GPUs_that_the_service_names(string more, string? gpus) =>
        Assert.Equal(gpus, Load($"runtime: nvidia\n    {more}").Spec?.Services[0].Container.Gpus);

    [Theory]
    [InlineData("True", true)]
    [InlineData("FALSE", true)]
    [InlineData("0755", true)]
    [InlineData("1.10", true)]
    [InlineData("1e3", true)]
    [InlineData("1_000", true)]
    [InlineData("2020-01-02", true)]
    [InlineData("12345678901234567890123", true)]
    [InlineData("true", false)]
    [InlineData("'True'", false)]
    [InlineData("yes", false)]
    [InlineData("0", false)]
    [InlineData("-8080", false)]
    [InlineData("1.5", false)]
    [InlineData("1.2.3", false)]
    public void A_value_that_Compose_would_rewrite_stays_and_gets_a_warning(string written, bool warns)
    {
        var result = Load($"environment:\n      A: {written}");

        Assert.Equal(written.Trim('\''), result.Spec!.Services[0].Container.Environment["A"]);
        Assert.Equal(warns ? [5] : [], result.Warnings.Select(warning => warning.Line));
    }

    [Fact]
    public void A_no_break_space_is_named_with_its_line()
    {
        var text = "services:\n  web:\n    image:\u00a0web\n    restart: always\n";

        var error = Assert.Single(ComposeFiles.Of(("compose.yaml", text)).Load().Errors);

        Assert.Equal((3, true), (error.Line, error.Message.Contains("no-break space", StringComparison.Ordinal)));
    }

    private static ComposeResult Load(string keys) =>
        ComposeFiles.Of(("compose.yaml", $"services:\n  web:\n    image: web\n    {keys}\n")).Load();
}

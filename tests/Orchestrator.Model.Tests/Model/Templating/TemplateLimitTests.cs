using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Validation;
using Xunit;

namespace Orchestrator.Tests.Model.Templating;

public sealed class TemplateLimitTests
{
    private const string Label = "{{index .Service.Labels \"big\"}}";

    [Theory, InlineData(1, 200), InlineData(200, 1)]
    public void Placeholders_that_repeat_a_large_label_are_refused_and_not_filled(int variables, int repeats)
    {
        var spec = Specs.Service("web").With(web => web.Labels["big"] = new string('a', 100_000));
        foreach (var index in Enumerable.Range(0, variables))
            spec.Container.Environment[$"V{index}"] = string.Concat(Enumerable.Repeat(Label, repeats));

        var filled = SpecTemplates.Fill(spec, new TemplateValues("shop", "web", spec, 1));

        Assert.InRange(filled.CalculateSize(), 0, 500_000);
        Assert.Contains("more than 256 KiB", Assert.Single(TemplateCheck.Errors([spec])));
    }

    [Theory]
    [InlineData(1, 0, 50, "16 MiB together"), InlineData(1, 30, 0, "2 MiB together")]
    [InlineData(100, 0, 20, "templates of the stack need more than 128 MiB")]
    public void All_templates_together_have_a_limit(int services, int variables, int repeats, string error)
    {
        var spec = Specs.Service("web").With(web => web.Container.Secrets.Add(
            new[] { "page", "large", "small" }.Select(name => new SecretMount { Source = name, Version = name })));
        foreach (var index in Enumerable.Range(0, variables))
            spec.Container.SecretEnvironment[$"V{index}"] = "{{secret \"small\"}}";
        byte[] Open(string version) => Encoding.UTF8.GetBytes(
            version == "page" ? string.Concat(Enumerable.Repeat("{{secret \"large\"}}", repeats))
            : new string('a', version == "large" ? 400_000 : 100_000));
        var trial = new TemplateTrial(Open, new HashSet<string> { "page" });

        Assert.Contains(error, Assert.Single(Enumerable.Repeat(spec, services).SelectMany(trial.FindErrors)));
    }

    [Fact]
    public void A_variable_that_repeats_a_secret_is_refused_before_it_is_made()
    {
        var container = new ContainerSpec
        {
            Secrets = { new SecretMount { Source = "big" } },
            SecretEnvironment = { ["A"] = string.Concat(Enumerable.Repeat("{{secret \"big\"}}", 100)) },
        };
        var (content, before) = (new byte[400_000], GC.GetAllocatedBytesForCurrentThread());
        Array.Fill(content, (byte)'a');

        var value = SecretEnvironment.Fill(container, "A", _ => content, _ => "");

        Assert.Contains("128 KiB", SecretEnvironment.FindValueError("A", value));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10_000_000);
    }
}

using System.Text;
using CsCheck;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Templating;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class SecretEnvironmentTests
{
    private const string Key = SecretEnvironment.Key;

    private static readonly string[] Pieces =
        ["{{", "}}", "secret", " ", "\"db\"", "`", "\"", "|", "urlquery", "-", "env", "ö"];

    [Fact]
    public void The_key_takes_the_place_of_the_plain_value_also_in_steps()
    {
        var result = Load($$$"""
            environment: {URL: 'pg://a:${FOR_COMPOSE}@db', MODE: fast}
            {{{Key}}}: ['URL=pg://a:{{secret "db"}}@db', 'KEY={{secret "db"}}']
            pre_start: [{command: [migrate], environment: {KEY: none} }]
            """);

        Assert.Empty(result.Warnings);
        Assert.Empty(result.Missing);
        var (web, step) = (result.Spec!.Services[0].Container, result.Spec.Services[1].Container);
        Assert.Equal(["MODE"], web.Environment.Keys);
        Assert.Equal(["URL", "KEY"], web.SecretEnvironment.Keys);
        Assert.Equal(["URL"], step.SecretEnvironment.Keys);
    }

    [Theory]
    [InlineData("""{A: '{{secret "other"}}'}""", "the service has no secret other; add it to the service's `secrets`")]
    [InlineData("""{A: '{{secret "db" | upper}}'}""", "is not understood")]
    [InlineData("""{A: '{{secret db}}'}""", "is not understood")]
    [InlineData("[A]", "A has no value")]
    public void A_bad_template_is_refused_at_its_line(string variables, string reason)
    {
        var error = Assert.Single(Load($"{Key}: {variables}").Errors);

        Assert.Equal(5, error.Line);
        Assert.Contains(reason, error.Message);
    }

    [Fact]
    public void A_reference_in_a_plain_variable_stays_text_with_a_note()
    {
        var result = Load("""environment: {A: '{{ secret "db" }}', B: '{{secrets.x}}'}""");

        Assert.Equal("""{{ secret "db" }}""", result.Spec!.Services[0].Container.Environment["A"]);
        var note = Assert.Single(result.Warnings);
        Assert.True(note.IsHarmless);
        Assert.Contains(Key, note.Message);
    }

    [Theory]
    [InlineData("""{{secret "db"}}""", "p@ss wörd\r\n", "p@ss wörd")]
    [InlineData("""ä:{{secret "db"|urlquery}}@{{.Task.Slot}}""", "p@ss/ö +\n", "ä:p%40ss%2F%C3%B6%20%2B@1")]
    [InlineData("""{{secret "db"}}""", """{{secret "db"}}""", """{{secret "db"}}""")]
    public void A_value_has_the_content_without_its_last_line_break(string text, string content, string value) =>
        Assert.Equal(value, Fill(text, content));

    [Fact]
    public void A_parser_of_URLs_gets_each_password_back() => Gen.String[Gen.Char[' ', '\u2fff'], 1, 40].Seeded()
        .Sample(password => password == Uri.UnescapeDataString(
            new Uri(Fill("""pg://{{secret "db" | urlquery}}@db/shop""", password)).UserInfo));

    [Fact]
    public void No_text_makes_the_check_or_the_filling_throw() =>
        Gen.Int[0, Pieces.Length - 1].Array[0, 12].Select(all => string.Concat(all.Select(index => Pieces[index])))
            .Seeded().Sample(text =>
                SecretEnvironment.FindError(ContainerWith(text), "A", text) is not null
                || SecretEnvironment.MentionsSecret(text) || !Fill(text, "marker").Contains("marker"), iter: 5000);

    private static ContainerSpec ContainerWith(string text) => new ContainerSpec
    {
        Secrets = { new SecretMount { Source = "db", Target = "/run/secrets/db" } },
        SecretEnvironment = { ["A"] = text },
    };

    private static string Fill(string text, string content) => Encoding.UTF8.GetString(
        SecretEnvironment.Fill(ContainerWith(text), "A", _ => Encoding.UTF8.GetBytes(content), _ => "1"));

    private static ComposeResult Load(string keys) => ComposeFiles.Of(("compose.yaml", $$"""
        services:
          web:
            image: web
            secrets: [db]
            {{keys.Replace("\n", "\n    ")}}
        secrets:
          db: {x-orc-generate: true}
        """)).Load();
}

using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>A file of variables gives whole values or an error, and no message shows a part of a value.</summary>
public sealed class VariableFileTests
{
    private const string Part = "Wq93x";

    [Theory]
    [InlineData("Wq93x+a/b=="), InlineData("Wq93x=="), InlineData("Wq93x="), InlineData("Wq93x"), InlineData("Wq93x;")]
    [InlineData("Wq93x\u200b=1"), InlineData("Wq93x and more"), InlineData("-----END Wq93x-----")]
    public void A_line_that_cannot_be_a_variable_is_refused(string line) =>
        AssertRefused($"KEY={new string('a', 64)}\n{line}", "app.env:2: ");

    [Theory]
    [InlineData("k7$Wq93x"), InlineData("$Wq93x"), InlineData("\"k7$Wq93x\""), InlineData("k7#$Wq93x!")]
    [InlineData("k7${Wq93x"), InlineData("k7${!Wq93x}"), InlineData("k7${Wq93x%a}"), InlineData("'k7'Wq93x")]
    public void A_value_that_would_be_cut_is_refused(string value) => AssertRefused($"KEY={value}", "app.env:1: KEY: ");

    [Theory]
    [InlineData("KEY='k7$Wq93x'", "k7$Wq93x"), InlineData("KEY=k7$$Wq93x", "k7$Wq93x"), InlineData("KEY=5$", "5$")]
    [InlineData("A=1\nKEY=k$A", "k1"), InlineData("KEY=$OPTIONAL", ""), InlineData("a.b-c[0]=1\nKEY==", "=")]
    public void Other_values_arrive(string text, string value) =>
        Assert.Equal(value, Load(text).Spec!.Services[0].Container.Environment["KEY"]);

    [Theory]
    [InlineData("environment: {A: k7$Wq93x}"), InlineData("environment: ['PASSWORD=$Wq93x']")]
    [InlineData("labels: {users: 'ann:$apr1$Wq93x$hash'}"), InlineData("command: 'login k7${Wq93x'")]
    public void A_dollar_sign_in_a_password_of_the_compose_file_is_refused(string keys)
    {
        var result = ComposeFiles.Of(("compose.yaml", $"services: {{app: {{image: a, {keys}}}}}")).Load();

        Assert.Contains("$$", Assert.Single(result.Errors).Message);
        AssertSilent(result);
    }

    private static void AssertRefused(string text, string place)
    {
        var result = Load(text);

        Assert.Contains(place, $"{Assert.Single(result.Errors)}");
        AssertSilent(result);
    }

    private static void AssertSilent(ComposeResult result) =>
        Assert.DoesNotContain(Part, string.Join('\n', [.. result.Errors, .. result.Warnings, .. result.Missing]));

    private static ComposeResult Load(string text) =>
        ComposeFiles.Of(("compose.yaml", "services: {app: {image: a, env_file: app.env}}"), ("app.env", text)).Load();
}

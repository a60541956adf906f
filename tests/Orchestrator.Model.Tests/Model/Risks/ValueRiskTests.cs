using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>No value becomes empty or cipher text by accident.</summary>
public sealed class ValueRiskTests
{
    private const string Cipher =
        "ENC[AES256_GCM,data:Tr7o,iv:1234567890123456789012345678901234567890123=,tag:k5n8,type:str]";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory]
    [InlineData("environment: {PASSWORD: '${TOKEN}'}")]
    [InlineData("environment: ['URL=postgres://app:${TOKEN}@db']")]
    [InlineData("environment: [TOKEN]")]
    [InlineData("environment: {TOKEN: }")]
    [InlineData("environment: {PASSWORD: '${PASSED_ON}'}")]
    [InlineData("env_file: app.env")]
    [InlineData("command: redis-server --requirepass $TOKEN")]
    [InlineData("labels: {auth: 'admin:${TOKEN}'}")]
    [InlineData("healthcheck: {test: 'check ${TOKEN}'}")]
    public void A_value_that_loses_its_variable_is_a_risk_once(string keys)
    {
        Assert.Empty(Apply(keys, "sesame"));

        var risk = Assert.Single(Apply(keys, null));

        Assert.Equal((RiskKind.UnsetVariable, "TOKEN"), (risk.Kind, risk.Data));
        Assert.DoesNotContain("sesame", risk.ToString(), StringComparison.Ordinal);
        Assert.Empty(Apply($"{keys}, user: app", null));
    }

    [Theory]
    [InlineData("environment: {A: '${TOKEN}', LEVEL: debug}", "environment: {A: '${TOKEN}', LEVEL: ''}")]
    [InlineData("environment: {A: b}", "environment: {A: b, C: '${TOKEN}'}")]
    [InlineData("environment: {A: b}", "environment: {A: '${TOKEN:-}'}")]
    public void A_variable_that_never_had_a_value_or_has_a_default_is_none(string before, string after)
    {
        Assert.Empty(Apply(before, null));

        Assert.Empty(Apply(after, null));
    }

    [Fact]
    public void Cipher_text_is_a_risk_until_the_service_has_it()
    {
        const string keys = "environment: {PASSWORD: '${TOKEN}'}";

        Assert.Equal(RiskKind.CipherText, Assert.Single(Apply(keys, Cipher)).Kind);
        Assert.Empty(Apply($"{keys}, user: app", Cipher));
        Assert.True(CipherText.IsIn(Encoding.UTF8.GetBytes($"ENC[AES256_GCM, is a prefix\nkey: {Cipher}")));
    }

    private IReadOnlyList<Risk> Apply(string keys, string? token)
    {
        var files = new Dictionary<string, string>
        {
            ["compose.yaml"] = $"name: shop\nservices: {{app: {{image: app, {keys}}}}}",
            [".env"] = keys.Contains("PASSED_ON", StringComparison.Ordinal) ? "PASSED_ON=${TOKEN}" : "",
            ["app.env"] = "PASSWORD=${TOKEN}",
        };
        Stream? Open(string path) => files.TryGetValue(Path.GetFileName(path), out var text)
            ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var variables = token is null ? [] : new Dictionary<string, string> { ["TOKEN"] = token };
        var loaded = ComposeLoader.Load(new ComposeRequest("/shop", Open, variables) { Files = ["compose.yaml"] });
        _shop.Facts = new ChangeFacts { Unset = loaded.Facts.Unset };
        return _shop.Do(Specs.Put(loaded.Spec!));
    }
}

using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>No value becomes cipher text by accident.</summary>
public sealed class ValueRiskTests
{
    private const string Cipher =
        "ENC[AES256_GCM,data:Tr7o,iv:1234567890123456789012345678901234567890123=,tag:k5n8,type:str]";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Fact]
    public void Cipher_text_is_a_risk_until_the_service_has_it()
    {
        const string keys = "environment: {PASSWORD: '${TOKEN}'}";

        Assert.Equal(FindingKind.CipherText, Assert.Single(Apply(keys)).Kind);
        Assert.Empty(Apply($"{keys}, user: app"));
        Assert.True(CipherText.IsIn(Encoding.UTF8.GetBytes($"ENC[AES256_GCM, is a prefix\nkey: {Cipher}")));
    }

    private List<ChangeFinding> Apply(string keys) => _shop.Apply(
        ComposeFiles.Of(("compose.yaml", $"services: {{app: {{image: app, {keys}}}}}")), $"TOKEN={Cipher}");
}

using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Model.Forges;

/// <summary>The signatures were made with openssl.</summary>
public sealed class WebhookProofTests
{
    private const string Body = "Hello, World!", Secret = "It's a Secret to Everybody";
    private const string Digits = "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
    private const string GitLabSecret = "whsec_a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s=";
    private const string GitLabSignature = "v1,7aCsxB2DnZaxqwpGjmxr2AjUbgD+fGSSB5H8LFxb8oA=";

    [Theory]
    [InlineData("x-hub-signature-256", "sha256=" + Digits)]
    [InlineData("x-gitea-signature", Digits)]
    [InlineData("x-forgejo-signature", Digits)]
    public void A_signature_holds_only_for_its_body_and_its_secret(string header, string proof)
    {
        Assert.Contains(header, WebhookProof.Headers);
        Assert.True(WebhookProof.IsValid(Hook(Body, (header, proof)), Secret));
        Assert.False(WebhookProof.IsValid(Hook(Body + " ", (header, proof)), Secret));
        Assert.False(WebhookProof.IsValid(Hook(Body, (header, proof)), Secret + "!"));
        Assert.False(WebhookProof.IsValid(Hook(Body, (header, proof[..^2])), Secret));
    }

    [Theory]
    [InlineData(Secret, Secret, true)]
    [InlineData(Secret + "!", Secret, false)]
    [InlineData("It's", Secret, false)]
    [InlineData("", Secret, false)]
    [InlineData("", "", false)]
    public void GitLab_may_send_the_secret_itself(string sent, string secret, bool isValid) =>
        Assert.Equal(isValid, WebhookProof.IsValid(Hook(Body, ("x-gitlab-token", sent)), secret));

    [Theory]
    [InlineData("msg_1", "1700000000", GitLabSignature, true)]
    [InlineData("msg_1", "1700000000", "v1,b3RoZXI= " + GitLabSignature, true)]
    [InlineData("msg_2", "1700000000", GitLabSignature, false)]
    [InlineData("msg_1", "1700000001", GitLabSignature, false)]
    [InlineData("msg_1", "1700000000", "v1,", false)]
    public void GitLab_signs_the_id_the_time_and_the_body(string id, string time, string signatures, bool isValid)
    {
        (string, string)[] headers =
            [("webhook-id", id), ("webhook-timestamp", time), ("webhook-signature", signatures)];

        Assert.Equal(isValid, WebhookProof.IsValid(Hook(Body, headers), GitLabSecret));
        Assert.False(WebhookProof.IsValid(Hook("{}", headers), GitLabSecret));
        Assert.False(WebhookProof.IsValid(Hook(Body, headers), "whsec_*"));
    }

    [Fact]
    public void A_webhook_without_headers_proves_nothing()
    {
        Assert.False(WebhookProof.IsValid(Hook(Body), Secret));
        Assert.False(WebhookProof.HasProof(Hook(Body, ("webhook-id", "1"), ("x-hub-signature-256", "sha256="))));
    }

    private static NotifySourceRequest Hook(string body, params (string Name, string Value)[] headers) => new()
    {
        Body = ByteString.CopyFromUtf8(body), Headers = { headers.ToDictionary(h => h.Name, h => h.Value) },
    };
}

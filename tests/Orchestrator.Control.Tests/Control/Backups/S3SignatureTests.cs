using System.Security.Cryptography;
using Orchestrator.Backups;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

public sealed class S3SignatureTests
{
    /// <summary>The requests and their signatures are examples from the documentation of Amazon S3.</summary>
    [Theory]
    [InlineData("?lifecycle", "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543")]
    [InlineData("?prefix=J&max-keys=2", "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")]
    public void Requests_are_signed_as_documented(string query, string signature)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://examplebucket.s3.amazonaws.com/{query}");
        var server = new S3Server("", "", "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY");
        var nothing = S3Signature.Hex(SHA256.HashData([]));
        S3Signature.Sign(request, nothing, server, new(2013, 5, 24, 0, 0, 0, TimeSpan.Zero));
        var header = Assert.Single(request.Headers.GetValues("Authorization"));
        Assert.EndsWith($"Signature={signature}", header, StringComparison.Ordinal);
    }

    [Fact]
    public void The_token_of_a_temporary_key_is_sent_and_signed()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://s3.test/bucket");
        var secrets = new BackupSecrets("password", "id", "secret") { SessionToken = "token" };

        S3Signature.Sign(request, "", secrets.ServerOf(new BackupPlan()), DateTimeOffset.UnixEpoch);

        Assert.Equal(["token"], request.Headers.GetValues("x-amz-security-token"));
        Assert.Contains(
            ";x-amz-date;x-amz-security-token,", request.Headers.GetValues("Authorization").Single(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_is_stored_with_its_key_and_ends_with_it()
    {
        var key = DataKey.Create();
        var temporary = new BackupSecrets("password", "id", "secret") { SessionToken = "token" };

        var stored = BackupSecrets.Of(new VolumeSchedule { Secrets = temporary.Seal(key, "data") }, key);

        Assert.Equal(temporary, stored);
        Assert.Equal(temporary, new BackupSecrets("", "", "").Or(stored));
        Assert.Empty(new BackupSecrets("", "other", "permanent").Or(stored).SessionToken);
    }
}

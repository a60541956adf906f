using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Backups;
using Orchestrator.Control.Routes;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Routes;

public sealed class RenewalTests
{
    private static readonly DateTimeOffset s_begin = DateTimeOffset.UnixEpoch;

    [Fact]
    public void A_certificate_is_named_as_the_specification_names_its_example()
    {
        using var certificate = Certificate();
        Assert.Equal("aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE", RenewalInfo.IdOf(certificate));
    }

    [Theory]
    // The window in days; null if the authority gives none or an invalid one.
    [InlineData(null, null, 60)]
    [InlineData(30, 31, 31)]
    [InlineData(70, 71, 71)]
    [InlineData(0, 1, 1)]
    [InlineData(95, 99, 60)]
    public async Task A_certificate_is_due_when_its_authority_says_so_or_after_two_thirds_of_its_time(
        int? start, int? end, int due)
    {
        var time = new ManualTime();
        var (secret, sealing) = Secret();
        var renewals = new RenewalTimes(time, NullLogger.Instance);
        var window = start is null ? null
            : new RenewalInfo(s_begin.AddDays(start.Value), s_begin.AddDays(end!.Value), TimeSpan.FromDays(1));
        var days = 0;
        while (!await renewals.IsDueAsync(secret, sealing, _ => Task.FromResult(window)))
        {
            time.Advance(TimeSpan.FromDays(1));
            days++;
        }
        Assert.Equal(due, days);
    }

    [Fact]
    public async Task An_authority_that_fails_is_asked_again_after_an_hour_and_holds_up_nothing()
    {
        var time = new ManualTime();
        var (secret, sealing) = Secret();
        var renewals = new RenewalTimes(time, NullLogger.Instance);
        time.Advance(TimeSpan.FromDays(10));
        var questions = 0;
        for (var minutes = 0; minutes < 120; minutes++)
        {
            Assert.False(await renewals.IsDueAsync(
                secret, sealing, _ => throw new HttpRequestException($"no answer to question {++questions}")));
            time.Advance(TimeSpan.FromMinutes(1));
        }
        Assert.Equal(2, questions);
    }

    [Fact]
    public async Task An_order_names_the_certificate_that_it_replaces_unless_the_authority_refuses_that()
    {
        var orders = new List<JsonNode>();
        await using var authority = await ServeAsync(orders);
        using var http = CertificateOrders.Client("");
        using var key = AcmeAccount.CreateKey();
        var client =
            new AcmeClient(http, $"{authority.Urls.Single()}/dir", new AcmeAccount(key), "", TimeProvider.System);

        var refusal = await Assert.ThrowsAsync<AcmeException>(
            () => client.OrderAsync("shop.example.com", (_, _) => { }, ServerGroup.Deadline, "a.b"));

        Assert.Equal("no", refusal.Message);
        Assert.Equal(["a.b", null], orders.Select(o => o["replaces"]?.GetValue<string>()));
    }

    /// <summary>Starts an authority that refuses every order.</summary>
    private static async Task<WebApplication> ServeAsync(List<JsonNode> orders)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(async context =>
        {
            var address = app.Urls.Single();
            context.Response.Headers["Replay-Nonce"] = "nonce";
            context.Response.Headers.Location = $"{address}/account/1";
            if (context.Request.Path == "/order")
            {
                var signed = await JsonNode.ParseAsync(context.Request.Body);
                orders.Add(JsonNode.Parse(Base64Url.DecodeFromChars(signed!["payload"]!.GetValue<string>()))!);
                context.Response.StatusCode = 409;
            }
            if (!HttpMethods.IsHead(context.Request.Method))
                await context.Response.WriteAsync(context.Request.Path == "/order"
                    ? """{"type":"urn:ietf:params:acme:error:alreadyReplaced","detail":"no"}"""
                    : $$"""
                       {"newNonce":"{{address}}/nonce","newAccount":"{{address}}/account",
                        "newOrder":"{{address}}/order","renewalInfo":"{{address}}/renewal"}
                      """);
        });
        await app.StartAsync(ServerGroup.Deadline);
        return app;
    }

    private static (Secret, DataKey) Secret()
    {
        using var certificate = Certificate();
        var sealing = DataKey.Create();
        using var key = certificate.GetECDsaPrivateKey()!;
        var pem = Encoding.UTF8.GetBytes($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        return (sealing.Seal(SecretKind.Secret, "", "acme.shop.example.com", pem, template: false), sealing);
    }

    /// <summary>Creates a certificate for 90 days, with the identifiers of the example in RFC 9773.</summary>
    private static X509Certificate2 Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=shop.example.com", key, HashAlgorithmName.SHA256);
        var issuer = Convert.FromHexString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4");
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuer));
        using var bare = request.Create(
            new X500DistinguishedName("CN=issuer"), X509SignatureGenerator.CreateForECDsa(key),
            s_begin, s_begin.AddDays(90), [0x87, 0x65, 0x43, 0x21]);
        return bare.CopyWithPrivateKey(key);
    }
}

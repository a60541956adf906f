using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Orchestrator.Outside;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Outside;

public sealed class OutsideClientTests : IAsyncLifetime
{
    private FaultyRegistry _first = null!, _second = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_first, _second) = (await FaultyRegistry.StartAsync(), await FaultyRegistry.StartAsync());
        (_first.Fault, _second.Fault) = (AnswerAsync, AnswerAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Theory]
    [InlineData(307, false, Redirects.Follow, "200 POST Bearer login body")]
    [InlineData(307, true, Redirects.Follow, "307 ")]
    [InlineData(308, true, Redirects.FollowWithBody, "200 POST  body")]
    [InlineData(303, true, Redirects.Follow, "200 GET  ")]
    [InlineData(302, false, Redirects.Refuse, "302 ")]
    public async Task Secrets_stay_with_their_server(int status, bool isElsewhere, Redirects rule, string expected)
    {
        using var client = OutsideClient.Create(new OutsideOptions { Redirects = rule });
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "login");
        var target = isElsewhere ? $"http://{_second.Address}/echo" : "/echo";

        using var answer = await client.PostAsync(At($"/{status}?to={target}"), new StringContent("body"), Stop);

        Assert.Equal(expected, $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(Stop)}");
    }

    [Theory]
    [InlineData("/302?to=file:///etc/hostname", 1)]
    [InlineData("/302?to=again", 11)]
    public async Task A_redirect_that_leads_nowhere_is_the_answer(string path, int requests)
    {
        using var client = OutsideClient.Create(new OutsideOptions());

        using var answer = await client.GetAsync(At(path), Stop);

        Assert.Equal((HttpStatusCode.Found, requests), (answer.StatusCode, _first.Requests.Count));
    }

    [Fact]
    public async Task TLS_is_not_given_up_and_its_failure_is_explained()
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using var secure = await FaultyRegistry.StartAsync(certificate);
        secure.Fault = AnswerAsync;
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { certificate },
        };
        using HttpClient trusting = OutsideClient.Create(new OutsideOptions { Trust = trust }),
            other = OutsideClient.Create(new OutsideOptions());
        var url = new Uri($"https://{secure.Address}/302?to=http://{_second.Address}/echo");

        using var answer = await trusting.GetAsync(url, Stop);
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => other.GetAsync(url, Stop));

        Assert.Equal((HttpStatusCode.Found, 0), (answer.StatusCode, _second.Requests.Count));
        Assert.Matches("^TLS failed: .*UntrustedRoot", OutsideReason.Of(failure));
    }

    [Theory]
    [InlineData("", HttpStatusCode.OK, 3)]
    [InlineData("3600", HttpStatusCode.TooManyRequests, 1)]
    public async Task Only_a_short_rate_limit_is_waited_out(string wait, HttpStatusCode status, int requests)
    {
        using var client = OutsideClient.Create(new OutsideOptions { RateLimitPatience = Wait.Limit });
        _first.Fault = context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) =
                (_first.Requests.Count < 3 ? 429 : 200, wait);
            return Task.FromResult(true);
        };

        using var answer = await client.PostAsync(At("/"), new StringContent("body"), Stop);

        Assert.Equal((status, requests), (answer.StatusCode, _first.Requests.Count));
    }

    [Fact]
    public void The_pauses_for_a_rate_limit_add_up_to_the_patience()
    {
        var rule = new RateLimitRule(TimeSpan.FromMinutes(1));

        int RepeatsFor(TimeSpan? asked) => Enumerable.Range(0, 100).Count(repeats => rule.Repeats(repeats, asked));

        Assert.Equal((18, 3), (RepeatsFor(null), RepeatsFor(TimeSpan.FromSeconds(20))));
    }

    [Theory]
    [InlineData("text/plain", "400 Bad Request: cannot  POST /hooks/...")]
    [InlineData("text/html", "400 Bad Request")]
    public async Task A_refusal_has_the_reason_but_not_the_secret_address(string type, string expected)
    {
        using var client = OutsideClient.Create(new OutsideOptions());
        _first.Fault = async context =>
        {
            await Results.Text($"cannot\u001b POST {context.Request.Path}", type, null, 400).ExecuteAsync(context);
            return true;
        };

        using var answer = await client.GetAsync(At("/hooks/s3cr3t-0123"), Stop);

        Assert.Equal(expected, await OutsideReason.OfAsync(answer, Stop));
    }

    private Uri At(string path) => new Uri($"http://{_first.Address}{path}");

    private static async Task<bool> AnswerAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (int.TryParse(request.Path.Value![1..], out var status))
        {
            var to = request.Query["to"] == "again" ? request.QueryString.Value : request.Query["to"].ToString();
            (response.StatusCode, response.Headers.Location) = (status, to);
            return true;
        }
        var body = await new StreamReader(request.Body).ReadToEndAsync();
        await response.WriteAsync($"{request.Method} {request.Headers.Authorization} {body}");
        return true;
    }
}

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.Control.Users;

/// <summary>An OpenID Connect provider that is as strict about the client's credentials as Okta.</summary>
internal sealed class OidcProviderMock
{
    public const string Client = "orc", Secret = "hunter2";

    // .NET searches for the primes at the first use of a key. That takes a random time, which must not count against
    // the server's limit for an answer.
    private static readonly RSAParameters s_key = CreateKey();

    private readonly RSAParameters _key = s_key;
    private string _nonce = "", _challenge = "";

    /// <summary>The only way in which the client may show its secret.</summary>
    public string Method { get; set; } = "client_secret_basic";

    /// <summary>Further claims of the person, as JSON fields with ' in place of ".</summary>
    public string Claims { get; set; } = "";

    /// <summary>Does what the browser does with the address of a login.</summary>
    public void Visit(string url)
    {
        var query = HttpUtility.ParseQueryString(new Uri(url).Query);
        (_nonce, _challenge) = (query["nonce"]!, query["code_challenge"]!);
    }

    public async Task AnswerAsync(HttpContext call)
    {
        var (issuer, key) = ($"http://{call.Request.Host}", _key);
        var answer = call.Request.Path.Value switch
        {
            "/keys" => $"'keys':[{{'kty':'RSA','kid':'1','n':'{Encode(key.Modulus!)}','e':'{Encode(key.Exponent!)}'}}]",
            "/token" => Redeem(call.Request, await call.Request.ReadFormAsync(call.RequestAborted), issuer),
            _ => $"'issuer':'{issuer}','authorization_endpoint':'{issuer}/login','token_endpoint':'{issuer}/token',"
                + $"'jwks_uri':'{issuer}/keys','token_endpoint_auth_methods_supported':['{Method}']",
        };
        await call.Response.WriteAsync(JsonOf(answer), call.RequestAborted);
    }

    private static RSAParameters CreateKey()
    {
        using var key = RSA.Create(2048);
        return key.ExportParameters(includePrivateParameters: true);
    }

    private static string JsonOf(string fields) => JsonNode.Parse($"{{{fields}}}".Replace('\'', '"'))!.ToJsonString();

    private static string Encode(byte[] bytes) => Base64Url.EncodeToString(bytes);

    private static string Encode(string fields) => Encode(Encoding.UTF8.GetBytes(JsonOf(fields)));

    private string Redeem(HttpRequest request, IFormCollection form, string issuer)
    {
        var basic = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Client}:{Secret}"))}";
        var shown = ($"{request.Headers.Authorization}", $"{form["client_id"]}", $"{form["client_secret"]}");
        if (shown != (Method == "client_secret_basic" ? (basic, "", "") : ("", Client, Secret)))
            return "'error':'invalid_request','error_description':'Cannot supply multiple client credentials'";
        if (Encode(SHA256.HashData(Encoding.UTF8.GetBytes($"{form["code_verifier"]}"))) != _challenge)
            return "'error':'invalid_grant'";
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var claims = $"'iss':'{issuer}','aud':'{Client}','sub':'7','iat':{now},'exp':{now + 600},'nonce':'{_nonce}'";
        var text = $"{Encode("'alg':'RS256','kid':'1'")}.{Encode($"{claims},{Claims}")}";
        using var key = RSA.Create(_key);
        var signature = key.SignData(Encoding.UTF8.GetBytes(text), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"'token_type':'Bearer','access_token':'a','id_token':'{text}.{Encode(signature)}'";
    }
}

using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.Agent.Sources;

/// <summary>Serves the repositories in a directory on loopback, with git's own program for the protocol.</summary>
internal sealed class TestForge(string directory) : IAsyncDisposable
{
    private WebApplication _app = null!;

    public string Url => _app.Urls.Single(url => url.StartsWith("http:", StringComparison.Ordinal));

    public string TlsUrl => _app.Urls.Single(url => url != Url);

    public string CaPem { get; private set; } = "";

    /// <summary>The token that requests need; empty for none.</summary>
    public string Token { get; set; } = "";

    public bool HasOldProtocol { get; set; }

    /// <summary>If set, it answers in place of git.</summary>
    public RequestDelegate? Answer { get; set; }

    public int Requests { get; set; }

    public async Task StartAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=forge", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        CaPem = certificate.ExportCertificatePem();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate));
        });
        _app = builder.Build();
        _app.Run(ServeAsync);
        await _app.StartAsync();
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task ServeAsync(HttpContext http)
    {
        Requests++;
        var name = http.Request.Path.Value!.Split('/')[1];
        var login = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"x-access-token:{Token}"));
        if (Answer is not null)
            await Answer(http);
        else if (Token.Length > 0 && http.Request.Headers.Authorization != login)
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
        else if (!name.EndsWith(".git", StringComparison.Ordinal))
            http.Response.Redirect($"/{name}.git/info/refs{http.Request.QueryString}", permanent: true);
        else if (!Directory.Exists($"{directory}/{name}"))
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        else
            await UploadAsync(http, $"{directory}/{name}");
    }

    private async Task UploadAsync(HttpContext http, string repository)
    {
        var isFirst = http.Request.Method == "GET";
        string[] listing = isFirst ? ["--advertise-refs"] : [];
        using var git = TestCommands.Start(
            "git", ["-c", "uploadpack.allowFilter=true", "upload-pack", "--stateless-rpc", .. listing, repository],
            new Dictionary<string, string> { ["GIT_PROTOCOL"] = HasOldProtocol ? "version=0" : "version=2" });
        await using var body = http.Request.Headers.ContentEncoding == "gzip"
            ? new GZipStream(http.Request.Body, CompressionMode.Decompress) : http.Request.Body;
        await body.CopyToAsync(git.StandardInput.BaseStream);
        git.StandardInput.Close();
        http.Response.ContentType = $"application/x-git-upload-pack-{(isFirst ? "advertisement" : "result")}";
        if (isFirst && HasOldProtocol)
            await http.Response.WriteAsync("001e# service=git-upload-pack\n0000");
        await git.StandardOutput.BaseStream.CopyToAsync(http.Response.Body);
        await git.WaitForExitAsync();
    }
}

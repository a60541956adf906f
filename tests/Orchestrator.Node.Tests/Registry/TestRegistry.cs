using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>A registry in this process on a free port of loopback, with a client for it.</summary>
internal abstract class TestRegistry : IAsyncDisposable
{
    public static ILoggerFactory Loggers { get; } = LoggerFactory.Create(_ => { });

    public HttpClient Client { get; protected set; } = null!;

    public abstract Uri Address { get; }

    /// <summary>The directory for unfinished uploads.</summary>
    public abstract string Unfinished { get; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <param name="isCluster">If true, the storage is a cluster, and otherwise a directory.</param>
    /// <param name="limits">The limits for clients.</param>
    /// <param name="time">The clock; null for that of the machine.</param>
    public static async Task<TestRegistry> StartAsync(
        bool isCluster, RegistryLimits? limits = null, TimeProvider? time = null) =>
        isCluster ? await ClusterTestRegistry.StartAsync(limits, time)
        : await DirectoryTestRegistry.StartAsync(limits, time);

    /// <summary>Removes old uploads and blobs, which the registry otherwise does regularly.</summary>
    public abstract void Clean();

    public abstract ValueTask DisposeAsync();

    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string address, byte[]? body = null, params (string Name, string Value)[] headers)
    {
        var request = new HttpRequestMessage(method, address) { Content = new ByteArrayContent(body ?? []) };
        foreach (var (name, value) in headers)
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content.Headers.TryAddWithoutValidation(name, value);
        return await Client.SendAsync(request, Stop);
    }

    /// <summary>Sends a request that must be refused.</summary>
    /// <param name="expected">The status and the code of the error, such as "404 BLOB_UNKNOWN".</param>
    public async Task RefusesAsync(
        string expected, HttpMethod method, string address, byte[]? body = null,
        params (string Name, string Value)[] headers)
    {
        using var response = await SendAsync(method, address, body, headers);
        await RefusedAsync(expected, response);
    }

    public static async Task RefusedAsync(string expected, HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.Content.Headers.ContentType?.MediaType == "application/json", $"{response}\n{text}");
        var error = JsonNode.Parse(text)!["errors"]![0]!;
        Assert.Equal(expected, $"{(int)response.StatusCode} {error["code"]}");
        Assert.NotEqual("", (string?)error["message"]);
    }

    /// <summary>Returns the status of a response.</summary>
    public async Task<HttpStatusCode> StatusAsync(HttpMethod method, string address)
    {
        using var response = await SendAsync(method, address);
        return response.StatusCode;
    }

    /// <summary>Returns a list in a response, joined by commas.</summary>
    public async Task<string> ListAsync(string address, string field) =>
        string.Join(',', (await GetJsonAsync(address))[field]!.AsArray());

    public Task<string> GetTextAsync(string address) => Client.GetStringAsync(new Uri(address, UriKind.Relative), Stop);

    public async Task<JsonNode> GetJsonAsync(string address) =>
        JsonNode.Parse(await GetTextAsync(address))!;

    /// <summary>Begins an upload, and returns its address.</summary>
    public async Task<string> BeginAsync(string repository)
    {
        using var response = await SendAsync(HttpMethod.Post, $"/v2/{repository}/blobs/uploads/");
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        return response.Headers.Location!.ToString();
    }

    public async Task<Descriptor> PushBlobAsync(string repository, string text)
    {
        var content = Encoding.UTF8.GetBytes(text);
        using var response = await SendAsync(
            HttpMethod.Post, $"/v2/{repository}/blobs/uploads/?digest={Digest.Of(content)}", content);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        return new Descriptor { MediaType = "text/plain", Digest = Digest.Of(content), Size = content.Length };
    }

    /// <summary>Pushes a manifest with a config of the same text.</summary>
    /// <param name="extra">More fields of the manifest.</param>
    public async Task<Digest> PushImageAsync(string repository, string reference, string text, string extra = "")
    {
        var config = await PushBlobAsync(repository, text);
        return await PushManifestAsync(repository, reference, Manifest(config, extra));
    }

    public async Task<Digest> PushManifestAsync(
        string repository, string reference, string manifest, string type = MediaTypes.OciManifest)
    {
        using var response = await PutManifestAsync(repository, reference, manifest, type);
        Assert.True(HttpStatusCode.Created == response.StatusCode, await response.Content.ReadAsStringAsync(Stop));
        return Digest.Parse(response.Headers.GetValues("Docker-Content-Digest").Single());
    }

    public async Task<HttpResponseMessage> PutManifestAsync(
        string repository, string reference, string manifest, string? type = MediaTypes.OciManifest)
    {
        var content = new ByteArrayContent(Encoding.UTF8.GetBytes(manifest));
        content.Headers.ContentType = type is null ? null : new MediaTypeHeaderValue(type);
        var address = new Uri($"/v2/{repository}/manifests/{reference}", UriKind.Relative);
        return await Client.PutAsync(address, content, Stop);
    }

    public static string Manifest(Descriptor config, string extra = "") => $$"""
        {"schemaVersion":2,"mediaType":"{{MediaTypes.OciManifest}}","config":{{Json(config)}},"layers":[]{{extra}}}
        """;

    public static string Json(Descriptor descriptor) =>
        $$"""{"mediaType":"{{descriptor.MediaType}}","digest":"{{descriptor.Digest}}","size":{{descriptor.Size}}}""";
}

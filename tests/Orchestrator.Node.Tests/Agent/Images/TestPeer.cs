using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Model;
using Orchestrator.Oci.Chunks;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Another node with one blob, whose faults a test chooses.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly byte[] _content;
    private readonly X509Certificate2 _certificate = MakeCertificate();
    private long _sent;

    private TestPeer(byte[] content)
    {
        _content = content;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(_certificate)));
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    /// <summary>The number of bytes of the blob that were sent.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>After this number of bytes, <see cref="Fault"/> takes effect.</summary>
    public long FaultAt { get; init; } = long.MaxValue;

    /// <summary>Called with the request and the content, instead of sending it.</summary>
    public Func<HttpContext, Memory<byte>, Task> Fault { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Returns whether the node accepts a ticket.</summary>
    public Func<string, bool> Accepts { get; init; } = _ => true;

    /// <summary>The content whose list of chunks the node sends, or null if it has no such list.</summary>
    public byte[]? Listed { get; init; }

    public static async Task<TestPeer> StartAsync(byte[] content, Func<byte[], TestPeer>? make = null)
    {
        var peer = make is null ? new TestPeer(content) : make(content);
        await peer._app.StartAsync();
        return peer;
    }

    public static TestPeer Faulty(byte[] content, long at, Func<HttpContext, Memory<byte>, Task> fault) =>
        new(content) { FaultAt = at, Fault = fault };

    public static TestPeer WithChunks(byte[] content) => WithChunks(content, content);

    public static TestPeer WithChunks(byte[] content, byte[] listed) => new(content) { Listed = listed };

    public static TestPeer Refusing(byte[] content, string ticket) =>
        new(content) { Accepts = t => !t.EndsWith(ticket, StringComparison.Ordinal) };

    /// <summary>Returns a node that accepts each ticket only for some requests.</summary>
    public static TestPeer WithShortTickets(byte[] content, int requests)
    {
        var used = new ConcurrentDictionary<string, int>();
        return new(content) { Listed = content, Accepts = t => used.AddOrUpdate(t, 1, (_, n) => n + 1) <= requests };
    }

    public BlobPeer Describe(string nodeId) => new()
    {
        NodeId = nodeId,
        Address = new Uri(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!
            .Addresses.First()).Authority,
        PublicKeyHash = ByteString.CopyFrom(SHA256.HashData(_certificate.PublicKey.ExportSubjectPublicKeyInfo())),
        Ticket = "ticket",
    };

    public async ValueTask DisposeAsync()
    {
        using (var limit = new CancellationTokenSource(TimeSpan.Zero))
            await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        _certificate.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (!Accepts(context.Request.Headers.Authorization.ToString()))
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }
        if (context.Request.Path.StartsWithSegments(PeerPaths.Chunks.TrimEnd('/')))
        {
            await SendChunksAsync(context);
            return;
        }
        var range = ByteRange.Parse(context.Request.Headers.Range, _content.Length)!.Value;
        context.Response.StatusCode = range.IsPart ? StatusCodes.Status206PartialContent : StatusCodes.Status200OK;
        context.Response.ContentLength = range.Count;
        const int step = 1 << 16;
        for (var offset = range.Offset; offset < range.Offset + range.Count; offset += step)
        {
            var part = _content.AsMemory((int)offset, (int)Math.Min(step, range.Offset + range.Count - offset));
            if (Interlocked.Add(ref _sent, part.Length) > FaultAt)
                await Fault(context, part.ToArray());
            else
                await context.Response.Body.WriteAsync(part, context.RequestAborted);
        }
    }

    private async Task SendChunksAsync(HttpContext context)
    {
        using var list = new MemoryStream();
        if (Listed is { } listed)
            ChunkList.Make(new MemoryStream(listed), list, context.RequestAborted);
        context.Response.StatusCode = Listed is null ? StatusCodes.Status404NotFound : StatusCodes.Status200OK;
        context.Response.ContentLength = list.Length;
        if (list.Length > 0)
            await context.Response.Body.WriteAsync(list.ToArray(), context.RequestAborted);
    }

    private static X509Certificate2 MakeCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=peer", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}

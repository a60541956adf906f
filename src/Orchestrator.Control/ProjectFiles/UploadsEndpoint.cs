using System.Collections.Concurrent;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Transport;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>Encrypts a large archive of project files, and stores it on a node.</summary>
/// <param name="relay">Calls the node.</param>
/// <param name="proposals">Records the blob.</param>
/// <param name="key">Returns the key of the cluster's secrets.</param>
/// <param name="awaitCopy">Waits for the spare copy of a blob, given its repository and digest.</param>
internal sealed class UploadsEndpoint(
    NodeRelay relay, Proposals proposals, Func<DataKey> key, Func<string, string, CancellationToken, Task> awaitCopy)
    : IDisposable
{
    private const string Method = "/orchestrator.v1.NodeFiles/StoreBlob";

    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(15);

    // Each upload is held in memory.
    private readonly SemaphoreSlim _turns = new(2);
    private readonly ConcurrentDictionary<string, bool> _busyStacks = [];
    private readonly BrokenUploads<MemoryStream> _broken = new(most: 1, TimeProvider.System);

    public void Bind(MethodBinder api)
    {
        api.Upload<UploadFilesRequest, UploadFilesResponse>("ProjectUploads/Upload", UploadAsync);
    }

    private async Task<UploadFilesResponse> UploadAsync(
        IAsyncStreamReader<UploadFilesRequest> requests, ServerCallContext context)
    {
        // The deployers of one stack must not take all turns.
        var caller = Caller.Of(context);
        if (caller.Rights.OwnsCluster)
            return await UploadInTurnAsync(requests, context);
        if (!_busyStacks.TryAdd(caller.Stack, true))
            throw Refusals.TooMany($"another apply uploads files of stack {caller.Stack}; try again");
        try
        {
            return await UploadInTurnAsync(requests, context);
        }
        finally
        {
            _busyStacks.TryRemove(caller.Stack, out _);
        }
    }

    private async Task<UploadFilesResponse> UploadInTurnAsync(
        IAsyncStreamReader<UploadFilesRequest> requests, ServerCallContext context)
    {
        using var limit = new TimeLimit(s_longest, context.CancellationToken);
        await limit.RunAsync("the wait for other uploads", _turns.WaitAsync);
        try
        {
            var (version, blob) = await limit.RunAsync("the upload", token => ReceiveAsync(requests, context, token));
            await limit.RunAsync("the upload", token => StoreAsync(version, blob, Caller.Of(context), token));
            return new();
        }
        finally
        {
            _turns.Release();
        }
    }

    public void Dispose()
    {
        _turns.Dispose();
        _broken.Dispose();
    }

    private async Task<(string Version, byte[] Blob)> ReceiveAsync(
        IAsyncStreamReader<UploadFilesRequest> requests, ServerCallContext context, CancellationToken cancellation)
    {
        var first = await requests.MoveNext(cancellation) ? requests.Current
            : throw Refusals.Invalid("the upload is empty");
        var name = $"{first.Stack} {first.Digest.ToBase64()}";
        var archive = _broken.Take(name) ?? new MemoryStream();
        try
        {
            await ReadAsync(requests, context, archive, cancellation);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !first.Digest.IsEmpty)
        {
            _broken.Keep(name, archive);
            throw;
        }
        var bytes = archive.GetBuffer().AsSpan(0, (int)archive.Length);
        var version = key().VersionOfFiles(first.Stack, first.Path, SHA256.HashData(bytes));
        return (version, Envelope.Seal(key().KeyOfFiles(version), bytes, []));
    }

    private static async Task ReadAsync(
        IAsyncStreamReader<UploadFilesRequest> requests, ServerCallContext context, MemoryStream archive,
        CancellationToken cancellation)
    {
        var path = requests.Current.Path;
        if (!requests.Current.Digest.IsEmpty)
        {
            await context.WriteResponseHeadersAsync(new Metadata { { FileLimits.KeptHeader, $"{archive.Length}" } });
            var skipped = await requests.MoveNext(cancellation) ? requests.Current.Skipped : 0;
            archive.SetLength(skipped >= 0 && skipped <= archive.Length ? skipped
                : throw Refusals.Invalid($"files of {path}: {skipped} bytes are left out, which the server lacks"));
        }
        do
        {
            if (archive.Length + requests.Current.Part.Length > FileLimits.BytesMost)
                throw Refusals.Invalid($"files of {path}: at most {Amount.Bytes(FileLimits.BytesMost)} are sent");
            requests.Current.Part.WriteTo(archive);
        }
        while (await requests.MoveNext(cancellation));
    }

    private async Task StoreAsync(string version, byte[] blob, Caller caller, CancellationToken cancellation)
    {
        var manifest = new RegistryManifest
        {
            Repository = FileBlobs.Repository, MediaType = FileBlobs.MediaType, ArtifactType = version,
            Digest = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(blob))}", Size = blob.Length,
        };
        var put = new PutManifest { Manifest = manifest, NodeId = await SendAsync(manifest, blob, cancellation) };
        var result = await proposals.ProposeAsync(new() { PutManifest = put }, "", caller.Actor, cancellation);
        if (result.Refusal is { } refusal)
            throw Refusals.Of(refusal);
        await awaitCopy(manifest.Repository, manifest.Digest, cancellation);
    }

    /// <returns>The id of the first node that has stored the blob.</returns>
    private async Task<string> SendAsync(RegistryManifest manifest, byte[] blob, CancellationToken cancellation)
    {
        var nodes = (await relay.ReadStateAsync(cancellation)).Nodes.Values
            .Where(node => CopyRules.IsLive(node) && BuildNodes.FindObstacle(node) is null).Shuffle();
        var failure = "none is ready, active and of this release";
        foreach (var node in nodes.Take(3))
            try
            {
                var parts = PartsOf(manifest, blob).ToAsyncEnumerable();
                await relay.AskAsync<StoreBlobResponse>(node, Method, parts, cancellation);
                return node.Id;
            }
            catch (RpcException e)
            {
                failure = $"{node.Hostname}: {e.Status.Detail}";
            }
        throw Refusals.Precondition($"no node can store the large files of the project: {failure}");
    }

    private static IEnumerable<IMessage> PartsOf(RegistryManifest manifest, byte[] blob) => blob
        .Chunk(FileLimits.PartBytes)
        .Select(part => new StoreBlobRequest { Part = UnsafeByteOperations.UnsafeWrap(part) })
        .Prepend(new() { Digest = manifest.Digest, Size = manifest.Size });
}

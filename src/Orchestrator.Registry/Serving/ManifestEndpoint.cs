using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Serving;

/// <summary>Returns, stores and deletes manifests and tags.</summary>
internal sealed class ManifestEndpoint(RegistryLimits limits, ILogger logger)
{
    public static async Task GetAsync(HttpContext context, IRepository repository, string reference)
    {
        var content = await repository.ReadAsync(reference, context.RequestAborted) ?? RepositoryContent.Empty;
        if (content.Find(reference) is not { } digest || !content.Manifests.TryGetValue(digest, out var manifest))
            throw Unknown(repository, reference);
        var isHead = HttpMethods.IsHead(context.Request.Method);
        var file = isHead ? "" : await repository.GetFileAsync(digest, context.RequestAborted);
        var response = context.Response;
        response.ContentType = manifest.MediaType;
        response.ContentLength = manifest.Size;
        response.Headers["Docker-Content-Digest"] = digest.ToString();
        response.Headers.ETag = $"\"{digest}\"";
        if (!isHead)
            await response.SendFileAsync(file, context.RequestAborted);
    }

    public async Task PutAsync(HttpContext context, IRepository repository, string reference, string? user)
    {
        var content = await ReadAsync(context);
        var digest = DigestOf(content, reference);
        string[] named = reference.Contains(':') ? [] : [reference];
        string[] tags = [.. named, .. context.Request.Query["tag"].OfType<string>()];
        foreach (var tag in tags.Where(t => !ImageReference.IsTag(t)))
            throw Invalid($"\"{tag}\" is not a tag; expected up to 128 letters, digits, _ . - and not . or - first");
        var manifest = Read(content, context.Request.ContentType);
        var cancellation = context.RequestAborted;
        Check(await repository.ReadAsync(cancellation) ?? RepositoryContent.Empty, repository.Name, manifest);
        var document = new FetchedManifest(digest, manifest.MediaType, content);
        // This checks the blobs again, because a clean-up may have removed some since the check above.
        Refuse(repository.Name, await repository.AddManifestAsync(document, manifest, tags, cancellation));
        logger.LogInformation(
            "{User} pushed {Repository} {Tags} {Digest}", user ?? "somebody", repository.Name, string.Join(' ', tags),
            digest);
        Created(context, repository.Name, digest, manifest, tags);
    }

    public async Task DeleteAsync(HttpContext context, IRepository repository, string reference, string? user)
    {
        var content = await repository.ReadAsync(context.RequestAborted)
            ?? throw RefusedRequestException.UnknownName(repository.Name);
        if (content.Find(reference) is not { } digest)
            throw Unknown(repository, reference);
        if (!reference.Contains(':'))
            await repository.RemoveTagAsync(reference, context.RequestAborted);
        else if (await repository.RemoveManifestAsync(digest, context.RequestAborted) is { } index)
            throw RefusedRequestException.StillNeeded(digest, index);
        logger.LogInformation(
            "{User} deleted {Repository} {Reference}", user ?? "somebody", repository.Name, reference);
        context.Response.StatusCode = StatusCodes.Status202Accepted;
    }

    private async Task<byte[]> ReadAsync(HttpContext context)
    {
        var content = new MemoryStream();
        void CheckSize(long size)
        {
            if (size > limits.ManifestBytesMax)
                throw new RefusedRequestException(
                    StatusCodes.Status413PayloadTooLarge, ErrorCodes.SizeInvalid,
                    $"the manifest is larger than {limits.ManifestBytesMax} bytes");
        }
        CheckSize(context.Request.ContentLength ?? 0);
        await context.ReadBodyAsync(limits.IdleTimeout, (data, _) =>
        {
            CheckSize(content.Length + data.Length);
            content.Write(data.Span);
            return default;
        });
        return content.ToArray();
    }

    private static Digest DigestOf(byte[] content, string reference)
    {
        if (!reference.Contains(':'))
            return Digest.Of(content);
        var stated = RequestExtensions.ParseDigest(reference);
        return stated.Again(content) is var digest && digest == stated ? digest : throw new RefusedRequestException(
            StatusCodes.Status400BadRequest, ErrorCodes.DigestInvalid,
            $"the manifest has the digest {digest}, not {stated}");
    }

    private static ManifestRecord Read(byte[] content, string? contentType)
    {
        try
        {
            var type = contentType?.Split(';')[0].Trim();
            return ManifestReader.Read(content, type is { Length: > 0 } ? type : null);
        }
        catch (FormatException e)
        {
            throw Invalid(e.Message);
        }
    }

    private static void Check(RepositoryContent content, string repository, ManifestRecord manifest)
    {
        Refuse(repository, content.Missing(manifest));
        foreach (var reference in manifest.References.Where(r => r.IsRequired))
            if (content.SizeOf(reference.Digest) is { } size && size != reference.Size)
                throw Invalid($"{reference.Digest} has {size} bytes, but the manifest says {reference.Size}");
    }

    private static void Refuse(string repository, IReadOnlyList<Digest> missing)
    {
        if (missing.Count > 0)
            throw new RefusedRequestException(StatusCodes.Status404NotFound, [.. missing.Select(m => new RegistryError(
                ErrorCodes.ManifestBlobUnknown, $"the manifest needs {m}, which {repository} does not have"))]);
    }

    private static void Created(
        HttpContext context, string repository, Digest digest, ManifestRecord manifest, string[] tags)
    {
        var headers = context.Response.Headers;
        headers.Location = $"/v2/{repository}/manifests/{digest}";
        headers["Docker-Content-Digest"] = digest.ToString();
        if (manifest.Subject is { } subject)
            headers["OCI-Subject"] = subject.ToString();
        if (context.Request.Query.ContainsKey("tag"))
            headers["OCI-Tag"] = tags;
        context.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static RefusedRequestException Invalid(string message) =>
        new(StatusCodes.Status400BadRequest, ErrorCodes.ManifestInvalid, message);

    private static RefusedRequestException Unknown(IRepository repository, string reference) => new(
        StatusCodes.Status404NotFound, ErrorCodes.ManifestUnknown, $"{repository.Name} has no manifest {reference}");
}

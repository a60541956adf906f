using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Caching;

/// <summary>The repositories of another registry. Clients can pull from them, and cannot push.</summary>
internal sealed class CacheStorage : IRegistryStorage, IDisposable
{
    private readonly IRegistryStorage _users;
    private readonly CacheOptions _options;
    private readonly RegistryClient _upstream;
    private readonly CacheContent _content;
    private readonly CacheDownloads _downloads;
    private readonly CachedManifests _manifests;
    private readonly UpstreamTags _tags;

    public CacheStorage(
        IRegistryStorage users, CacheOptions options, ContentStore store, RegistryLimits limits, TimeProvider time,
        ILogger logger)
    {
        (_users, _options) = (users, options);
        _upstream = new RegistryClient(UpstreamOptions.Of(options));
        _content = new CacheContent(store, options.BytesMax, time);
        _downloads = new CacheDownloads(_content, _upstream, logger);
        _manifests = new CachedManifests(_content, _upstream, options.TagLife, limits.ManifestBytesMax, logger);
        _tags = new UpstreamTags(_upstream, options.TagLife, time);
    }

    public async Task<Caller> LogInAsync(string? authorization, CancellationToken cancellation)
    {
        var caller = await _users.LogInAsync(authorization, cancellation);
        return new Caller(caller.Name, caller.Password, mayPush: false)
        {
            PushRefusal = $"this registry is a cache: push to {_options.Upstream.Server.Authority}",
        };
    }

    public Task<IReadOnlyList<string>> ListAsync(
        Caller caller, string? after, int? most, CancellationToken cancellation) =>
        Task.FromResult(Page.Of(_content.ListRepositories(), most, after).Names);

    public IRepository Find(Caller caller, string name)
    {
        var server = _options.Upstream;
        // The name is empty if a client lists all repositories. This needs no repository, so any valid name is enough.
        var known = name.Length > 0 ? name : "none";
        var text = $"{server.Registry}/{server.Prefix}{known}";
        return ImageReference.TryParse(text, out var image, out var error)
            ? new CachedRepository(name, image, _content, _manifests, _downloads, _tags)
            : throw new RefusedRequestException(StatusCodes.Status400BadRequest, ErrorCodes.NameInvalid, error);
    }

    public void Dispose()
    {
        _downloads.Dispose();
        _upstream.Dispose();
    }
}

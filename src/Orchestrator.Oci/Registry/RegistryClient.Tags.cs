using System.Text.Json;

namespace Orchestrator.Oci.Registry;

public sealed partial class RegistryClient
{
    private const int TagsOfPage = 1000, TagsMost = 200_000, PageLimit = 10_000;

    /// <summary>Lists the tags of an image's repository in ordinal order. Mirrors are not asked, because they may have
    /// only some of the tags.</summary>
    /// <param name="keeps">Chooses the tags. Only these count for the limit.</param>
    /// <exception cref="RegistryException"/>
    public async Task<IReadOnlyList<string>> ListTagsAsync(
        ImageReference image, CancellationToken cancellation, Func<string, bool>? keeps = null)
    {
        var purpose = new RegistryPurpose(image, RegistryAccess.Pull);
        var (kept, ends) = (new SortedSet<string>(StringComparer.Ordinal), new HashSet<string>());
        var page = _connection.Address(image, $"tags/list?n={TagsOfPage}");
        while (page is { } address)
        {
            var tags = new SortedSet<string>(StringComparer.Ordinal);
            page = await _connection.RetryAsync(c => ReadTagsAsync(purpose, address, tags, c), cancellation);
            kept.UnionWith(keeps is null ? tags : tags.Where(keeps));
            if (kept.Count > TagsMost || ends.Count > PageLimit)
                throw purpose.Fail(RegistryFailure.Unsupported, $"the repository has more than {TagsMost} tags");
            // Some registries ignore the parameter for the next page, and would send the same page for ever.
            if (tags.Max is null || !ends.Add(tags.Max))
                break;
        }
        return [.. kept];
    }

    /// <returns>The address of the next page, or null if this was the last one.</returns>
    private async Task<Uri?> ReadTagsAsync(
        RegistryPurpose purpose, Uri address, SortedSet<string> tags, CancellationToken cancellation)
    {
        using var response = await _connection.SendAsync(purpose, () => new(HttpMethod.Get, address), cancellation);
        if (!response.IsSuccessStatusCode)
            throw await RegistryRefusal.OfAsync(purpose, response, cancellation);
        var content = await _connection.GuardAsync(
            purpose, c => ReadWholeAsync(purpose, response, c), cancellation);
        try
        {
            using var document = JsonDocument.Parse(content);
            // Some registries send null instead of an empty list.
            if (document.RootElement.GetProperty("tags") is { ValueKind: not JsonValueKind.Null } list)
                tags.UnionWith(list.EnumerateArray().Select(t => t.GetString() ?? "").Where(ImageReference.IsTag));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw purpose.Fail(RegistryFailure.BadAnswer, "the registry answered with no list of tags", null, e);
        }
        return NextPage(response, address);
    }

    /// <summary>
    /// Returns the address of the next page from the header Link. An address on another server is ignored, because that
    /// server must not get the credentials.
    /// </summary>
    private static Uri? NextPage(HttpResponseMessage response, Uri address)
    {
        if (!response.Headers.TryGetValues("Link", out var links)
            || links.FirstOrDefault(l => l.Contains("rel=\"next\"", StringComparison.Ordinal)) is not { } link
            || link.Split('<', '>') is not [_, var target, ..] || !Uri.TryCreate(address, target, out var next))
            return null;
        return next.GetLeftPart(UriPartial.Authority) == address.GetLeftPart(UriPartial.Authority) ? next : null;
    }
}

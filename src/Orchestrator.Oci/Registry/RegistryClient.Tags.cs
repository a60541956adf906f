using System.Text.Json;

namespace Orchestrator.Oci.Registry;

public sealed partial class RegistryClient
{
    private const int TagsOfPage = 1000, TagsMost = 200_000;

    /// <summary>Lists the tags of an image's repository in ordinal order. Mirrors are not asked, because they may have
    /// only some of the tags.</summary>
    /// <exception cref="RegistryException"/>
    public async Task<IReadOnlyList<string>> ListTagsAsync(ImageReference image, CancellationToken cancellation)
    {
        var purpose = new RegistryPurpose(image, RegistryAccess.Pull);
        var tags = new SortedSet<string>(StringComparer.Ordinal);
        var page = _connection.Address(image, $"tags/list?n={TagsOfPage}");
        for (int before; page is { } address;)
        {
            before = tags.Count;
            page = await _connection.RetryAsync(c => ReadTagsAsync(purpose, address, tags, c), cancellation);
            if (tags.Count > TagsMost)
                throw purpose.Fail(RegistryFailure.Unsupported, $"the repository has more than {TagsMost} tags");
            // Stop if a page has no new tags. Some registries ignore the parameter for the next page, and would send
            // the same page for ever.
            if (tags.Count == before)
                break;
        }
        return [.. tags];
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

using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Forges;

/// <summary>Asks a forge once what has happened to the pull requests of a source. Pages shift while they are read, so
/// a request that the list lacks is closed only if the forge says so.</summary>
/// <param name="client">The client for the source's forge.</param>
/// <param name="source">The source with the requests that are known.</param>
/// <param name="token">The token of the source.</param>
/// <param name="previewed">The numbers of the requests that have previews.</param>
internal sealed class PullListing(ForgeClient client, GitSource source, string token, IReadOnlySet<int> previewed)
{
    private const int PageSize = 50, SinglesMost = 50;

    private readonly Dictionary<int, ForgePull> _found = [];
    private readonly List<int> _gone = [];

    /// <summary>Returns the differences from the known requests. After a failure, they are those found so far.
    /// </summary>
    public async Task<(ListPulls News, StatusFailure? Failure)> RunAsync(CancellationToken stop)
    {
        var failure = await ListAsync(stop) ?? await AskSinglesAsync(stop);
        var news = new ListPulls { SettingsRevision = source.SettingsRevision, Closed = { _gone } };
        foreach (var (number, found) in _found.OrderByDescending(entry => entry.Key))
        {
            var known = source.FindPull(number);
            if (found.GetsPreviews(source.Settings) && IsNews(found.Pull, known))
                news.Open.Add(found.Pull);
            else if (!found.GetsPreviews(source.Settings) && known is not null)
                news.Closed.Add(number);
        }
        return (news, failure);
    }

    private bool IsNews(GitPull pull, GitPull? known) => pull.Commit.Length > 0 && (known is null
        ? source.Pulls.Count < PullRules.OpenMost
        : !known.Equals(new GitPull(pull) { Read = known.Read, Base = known.Base }));

    private async Task<StatusFailure?> ListAsync(CancellationToken stop)
    {
        var hasMore = true;
        for (var page = 1; hasMore && page <= PullRules.OpenMost / PageSize; page++)
        {
            var failure = await client.GetAsync(site => site.PullsUrl(page, PageSize), token, (site, json, hasNext) =>
            {
                var listed = PullJson.ReadList(site, json);
                foreach (var each in listed.Take(PageSize))
                    _found[each.Pull.Number] = each;
                hasMore = listed.Count > 0 && (hasNext || listed.Count >= PageSize);
            }, stop);
            if (failure is not null)
                return failure;
        }
        return null;
    }

    private async Task<StatusFailure?> AskSinglesAsync(CancellationToken stop)
    {
        var missing = source.Pulls.Select(pull => pull.Number).Except(_found.Keys)
            .OrderByDescending(previewed.Contains);
        foreach (var number in missing.Concat(_found.Values.Where(NeedsBase).Select(each => each.Pull.Number))
            .Take(SinglesMost).ToList())
        {
            var failure = await client.GetAsync(site => site.PullUrl(number), token, (site, json, _) =>
            {
                if (PullJson.Read(site, json) is var found && found.Pull.Number == number)
                    _found[number] = found;
            }, stop);
            if (failure is { IsNotFound: false })
                return failure;
            // A forge also answers so to a token that has lost a right. The previews then end by their time.
            if (failure is not null && !previewed.Contains(number) && !_found.ContainsKey(number))
                _gone.Add(number);
        }
        return null;
    }

    // GitLab leaves it out of its lists.
    private bool NeedsBase(ForgePull found) => found.GetsPreviews(source.Settings)
        && found.Pull is { Base: "", Commit.Length: > 0 } pull && source.FindPull(pull.Number)?.Commit != pull.Commit;
}

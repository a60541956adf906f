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
    private Forge _kind;

    /// <summary>True if a request is held back, because the forge has not named its merge base yet.</summary>
    public bool IsIncomplete => _found.Values.Any(NeedsBase);

    /// <summary>Returns the differences from the known requests. After a failure, they are those found so far.
    /// </summary>
    public async Task<(ListPulls News, StatusFailure? Failure)> RunAsync(CancellationToken stop)
    {
        var failure = await ListAsync(stop) ?? await AskSinglesAsync(stop) ?? await CompareAsync(stop);
        var news = new ListPulls { SettingsRevision = source.SettingsRevision, Closed = { _gone } };
        foreach (var (number, found) in _found.OrderByDescending(entry => entry.Key))
        {
            var known = source.FindPull(number);
            if (found.GetsPreviews(source.Settings) && !NeedsBase(found) && IsNews(found.Pull, known))
                news.Open.Add(known?.Commit == found.Pull.Commit ? found.WithBase(known.Base).Pull : found.Pull);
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
            var (listed, failure) = await client.GetAsync(
                site => site.PullsUrl(page, PageSize), token,
                (site, json, hasNext) => new Page(site.Kind, PullJson.ReadList(site, json), hasNext), stop);
            if (listed is null)
                return failure;
            foreach (var each in listed.Pulls.Take(PageSize))
                _found[each.Pull.Number] = each.JudgedBy(source.Settings);
            _kind = listed.Kind;
            hasMore = listed.Pulls.Count > 0 && (listed.HasNext || listed.Pulls.Count >= PageSize);
        }
        return null;
    }

    private async Task<StatusFailure?> AskSinglesAsync(CancellationToken stop)
    {
        var missing = source.Pulls.Select(pull => pull.Number).Except(_found.Keys)
            .OrderByDescending(previewed.Contains);
        // GitLab leaves the merge base out of its lists.
        var baseless = _found.Values.Where(each => _kind == Forge.Gitlab && NeedsBase(each));
        foreach (var number in missing.Concat(baseless.Select(each => each.Pull.Number)).Take(SinglesMost).ToList())
        {
            var (found, failure) = await client.GetAsync(
                site => site.PullUrl(number), token, (site, json, _) => PullJson.Read(site, json), stop);
            if (found?.Pull.Number == number)
                _found[number] = found.JudgedBy(source.Settings);
            if (failure is { IsNotFound: false })
                return failure;
            // A forge also answers so to a token that has lost a right. The previews then end by their time.
            if (failure is not null && !previewed.Contains(number) && !_found.ContainsKey(number))
                _gone.Add(number);
        }
        return null;
    }

    // With the tip in place of the merge base, later commits of the target would count as changes of the request.
    private async Task<StatusFailure?> CompareAsync(CancellationToken stop)
    {
        var baseless = _found.Values.Where(each => each.Tip.Length > 0 && NeedsBase(each)).ToList();
        foreach (var found in _kind == Forge.Github ? baseless.Take(SinglesMost) : baseless)
        {
            var (start, failure) = _kind != Forge.Github ? default : await client.GetAsync(
                site => site.CompareUrl(found.Tip, found.Pull.Commit), token,
                (_, json, _) => PullJson.ReadMergeBase(json), stop);
            if (failure is { Fault: StatusFault.Down, AskedPause.Ticks: > 0 })
                return failure;
            // A token without the right to read contents must still get its previews.
            _found[found.Pull.Number] = found.WithBase(start is { Length: > 0 } ? start : found.Tip);
        }
        return null;
    }

    private bool NeedsBase(ForgePull found) => found.GetsPreviews(source.Settings)
        && found.Pull is { Base: "", Commit.Length: > 0 } pull && source.FindPull(pull.Number)?.Commit != pull.Commit;

    private sealed record Page(Forge Kind, List<ForgePull> Pulls, bool HasNext);
}

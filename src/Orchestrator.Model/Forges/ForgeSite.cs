using Orchestrator.Model.Sources;

namespace Orchestrator.Model.Forges;

/// <summary>The place of a repository in the API of its forge. The token of a source goes only there.</summary>
/// <param name="Kind">The forge, or Unknown if only the forge itself can tell.</param>
/// <param name="Pages">The address of the forge's pages, without a slash at its end.</param>
/// <param name="Project">The path of the repository below the pages, such as "acme/web/shop".</param>
public sealed record ForgeSite(Forge Kind, string Pages, string Project)
{
    private const string GitHub = "https://github.com";

    public bool IsPlainHttp => Pages.StartsWith("http:", StringComparison.OrdinalIgnoreCase);

    /// <summary>Only GitLab has subgroups. For the others, a longer path means that the forge lies in a directory.
    /// </summary>
    public string Api => Kind switch
    {
        Forge.Gitlab => $"{Pages}/api/v4",
        Forge.Github when Pages == GitHub || Pages.EndsWith(".ghe.com", StringComparison.Ordinal) =>
            Pages.Replace("://", "://api.", StringComparison.Ordinal),
        Forge.Github => $"{Pages}/api/v3",
        _ => string.Join('/', [Pages, .. Project.Split('/').SkipLast(2), "api/v1"]),
    };

    private string Repository => Kind == Forge.Gitlab ? $"{Api}/projects/{Uri.EscapeDataString(Project)}"
        : $"{Api}/repos/{string.Join('/', Project.Split('/').TakeLast(2))}";

    private string Pulls => $"{Repository}/{(Kind == Forge.Gitlab ? "merge_requests" : "pulls")}";

    /// <summary>Returns null if an address is invalid.</summary>
    public static ForgeSite? Of(GitSettings settings)
    {
        if (GitUrl.Parse(settings.Url) is not { } url
            || !Uri.TryCreate(PagesOf(settings, url), UriKind.Absolute, out var pages)
            || pages is not { Scheme: "http" or "https", UserInfo: "" })
            return null;
        var directory = pages.AbsolutePath.Trim('/') + "/";
        var isBelow = !url.IsSsh && url.Path.StartsWith(directory, StringComparison.Ordinal);
        return new ForgeSite(
            settings.Forge == Forge.Unknown ? KindOf(pages.Host) : settings.Forge,
            pages.GetLeftPart(UriPartial.Path).TrimEnd('/'), isBelow ? url.Path[directory.Length..] : url.Path);
    }

    public string StatusUrl(string commit) => $"{Repository}/statuses/{Uri.EscapeDataString(commit)}";

    /// <summary>Each forge lists the newest requests first.</summary>
    public string PullsUrl(int page, int size) => Kind switch
    {
        Forge.Gitlab => $"{Pulls}?state=opened&per_page={size}&page={page}",
        Forge.Github => $"{Pulls}?state=open&per_page={size}&page={page}",
        _ => $"{Pulls}?state=open&limit={size}&page={page}",
    };

    public string PullUrl(int number) => $"{Pulls}/{number}";

    /// <summary>GitHub names the merge base only in a comparison.</summary>
    public string CompareUrl(string tip, string commit) => $"{Repository}/compare/{tip}...{commit}?per_page=1";

    public string NotesUrl(int number) => $"{PullUrl(number)}/notes";

    public string PullRef(int number) => $"refs/{(Kind == Forge.Gitlab ? "merge-requests" : "pull")}/{number}/head";

    public string PullPage(int number) => Kind switch
    {
        Forge.Gitlab => $"{Pages}/{Project}/-/merge_requests/{number}",
        Forge.Github => $"{Pages}/{Project}/pull/{number}",
        _ => $"{Pages}/{Project}/pulls/{number}",
    };

    /// <summary>Only GitLab has a word for a run that did nothing. The others would count any other word as a failure.
    /// </summary>
    public string WordOf(GitRunState state) => (state, Kind) switch
    {
        (GitRunState.Deploying, Forge.Gitlab) => "running",
        (GitRunState.Failed, Forge.Gitlab) => "failed",
        (GitRunState.Skipped, Forge.Gitlab) => "canceled",
        (GitRunState.Failed, _) => "failure",
        (GitRunState.Succeeded or GitRunState.Skipped, _) => "success",
        _ => "pending",
    };

    private static string PagesOf(GitSettings settings, GitUrl url) => url switch
    {
        _ when settings.ForgeUrl.Length > 0 => settings.ForgeUrl,
        { Host: "ssh.github.com" or "www.github.com" } => GitHub,
        { Host: "altssh.gitlab.com" } => "https://gitlab.com",
        { IsSsh: true } => $"https://{url.Host}",
        _ => $"{url.Scheme}://{url.Host}{(url.Port > 0 ? $":{url.Port}" : "")}",
    };

    private static Forge KindOf(string host) => host switch
    {
        "github.com" => Forge.Github,
        "gitlab.com" => Forge.Gitlab,
        "gitea.com" or "codeberg.org" => Forge.Gitea,
        _ => host.EndsWith(".ghe.com", StringComparison.Ordinal) ? Forge.Github : Forge.Unknown,
    };
}

namespace Orchestrator.Model.Sources;

/// <summary>Finds errors in the settings of a source.</summary>
public static class SourceRules
{
    public const int SourcesMost = 500;
    public const long UsualIntervalMs = 180_000;

    private const int BytesMost = 32 << 10, ItemsMost = 20, TextMost = 200;
    private const long IntervalLeastMs = 5000, DayMs = 86_400_000, TimeoutMostMs = 3_600_000;

    public static long IntervalOf(GitSettings settings) =>
        settings.IntervalMs > 0 ? settings.IntervalMs : UsualIntervalMs;

    public static string? FindError(string name, GitSettings settings) =>
        FindNameError(name, settings) ?? FindAddressError(settings) ?? FindRefError(settings)
        ?? FindFileError(settings) ?? FindTimeError(settings);

    /// <summary>Returns an error if servers of an earlier release would not understand the settings.</summary>
    public static string? FindLevelError(GitSettings settings, int level) => settings switch
    {
        { Rehearses: true } when level < FormatLevel.Eighth => LevelErrors.TooEarly("--rehearse"),
        _ when level >= FormatLevel.Fifth => null,
        { PreviewBots.Count: > 0 } => LevelErrors.TooEarly("--preview-bot"),
        { PreviewsPostStatuses: true } => LevelErrors.TooEarly("--preview-statuses"),
        _ => settings.Url.Contains('%') ? LevelErrors.TooEarly("an address with %20") : null,
    };

    /// <summary>Returns the hosts that the cluster calls for a source with valid settings.</summary>
    public static IEnumerable<string> HostsOf(GitSettings settings) =>
        new[] { GitUrl.Parse(settings.Url)?.Host, FindPage(settings.ForgeUrl)?.Host }.OfType<string>().Distinct();

    /// <summary>True if a token would travel without TLS.</summary>
    public static bool UsesPlainHttp(GitSettings settings) =>
        GitUrl.Parse(settings.Url)?.Scheme == "http" || FindPage(settings.ForgeUrl)?.Scheme == "http";

    private static string? FindNameError(string name, GitSettings settings)
    {
        if (settings.CalculateSize() > BytesMost)
            return $"the settings may have {Amount.Bytes(BytesMost)}";
        if (!Names.IsGood(name))
            return $"the name is {Quote(name)}; it must be {Names.Accepted}";
        if (!Names.IsGood(SourceLayout.IsPattern(settings) ? settings.Stack + "a" : settings.Stack))
            return $"stack is {Quote(settings.Stack)}; the name of a stack must be {Names.Accepted}";
        if (settings.Adopted.Count > SourceLayout.StacksMost)
            return $"at most {SourceLayout.StacksMost} stacks can be adopted";
        return settings.Adopted.Where(stack => !Names.IsGood(stack))
            .Select(stack => $"adopt is {Quote(stack)}; the name of a stack must be {Names.Accepted}").FirstOrDefault();
    }

    // The addresses are not repeated, because they may contain a password.
    private static string? FindAddressError(GitSettings settings)
    {
        if (GitUrl.Parse(settings.Url) is null)
            return $"the address of the repository must be {GitUrl.Accepted}; give a token with --token-file";
        if (settings.ForgeUrl.Length > 0 && FindPage(settings.ForgeUrl) is null)
            return "forge-url must be like https://git.example.com, without a password";
        if (settings.DashboardUrl.Length > 0 && FindPage(settings.DashboardUrl) is null)
            return "dashboard-url must be like https://orc.example.com:4603, without a password";
        if (settings.PreviewBots.Count > ItemsMost || !settings.PreviewBots.All(IsWord))
            return $"preview-bot takes up to {ItemsMost} names of one word each, such as 'dependabot[bot]'";
        if (!Enum.IsDefined(settings.Forge))
            return $"forge is {(int)settings.Forge}; it must be github, gitlab, gitea or none";
        return settings.User.Length == 0 || (IsWord(settings.User) && !settings.User.Contains(':')) ? null
            : $"user is {Quote(settings.User)}; it must be one word without a colon";
    }

    private static string? FindRefError(GitSettings settings)
    {
        if (settings is { Branch.Length: > 0, Tags.Length: > 0 })
            return "a source follows either a branch or tags; leave one of them out";
        if (settings.Tags.Length > TextMost)
            return $"tags may have {TextMost} characters";
        return settings.Branch.Length == 0 || IsBranch(settings.Branch) ? null
            : $"branch is {Quote(settings.Branch)}; it must be the name of one branch, such as main";
    }

    private static string? FindFileError(GitSettings settings)
    {
        if (settings.Directory != "." && !settings.Directory.Split('/').All(IsDirectoryName))
            return $"directory is {Quote(settings.Directory)}; it must be '.', or a path in the repository such as "
                + "deploy or stacks/*, with at most one '*' in each name";
        if (new[] { settings.Files, settings.EnvFiles, settings.PreviewEnvFiles, settings.Profiles }
            .Any(list => list.Count > ItemsMost))
            return $"a source may have {ItemsMost} files, env-files and profiles each";
        if (settings.Profiles.FirstOrDefault(profile => !IsWord(profile)) is { } bad)
            return $"profile is {Quote(bad)}; it must be one word";
        return settings.Files.Concat(settings.EnvFiles).Concat(settings.PreviewEnvFiles)
            .Where(file => !IsText(file) || file[0] is '/' or '-' or '~')
            .Select(file => $"file is {Quote(file)}; it must be a path from the stack's directory").FirstOrDefault();
    }

    private static string? FindTimeError(GitSettings settings)
    {
        if (settings.IntervalMs is not (0 or (>= IntervalLeastMs and <= DayMs)))
            return $"every is {Amount.Seconds(settings.IntervalMs)}; it must be 5 s to 24 h";
        return settings.TimeoutMs is >= 0 and <= TimeoutMostMs ? null
            : $"timeout is {Amount.Seconds(settings.TimeoutMs)}; it must be up to 1 h";
    }

    public static Uri? FindPage(string text) => IsWord(text) && Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "https" or "http", UserInfo: "", Query: "", Fragment: "" } ? url : null;

    private static bool IsText(string text) => text.Length is > 0 and <= TextMost && !text.Any(char.IsControl);

    private static bool IsWord(string text) => IsText(text) && text[0] != '-' && !text.Any(char.IsWhiteSpace);

    private static bool IsDirectoryName(string name) =>
        IsText(name) && name is not ("." or ".." or ".git") && name.Count(c => c == '*') <= 1;

    private static bool IsBranch(string name) => IsWord(name) && !name.Any(@"~^:?*[\".Contains)
        && !name.Contains("..", StringComparison.Ordinal) && !name.Contains("@{", StringComparison.Ordinal)
        && name.Split('/').All(part => part.Length > 0 && part[0] != '.');

    private static string Quote(string value) => $"'{GitRuns.Clean(value, TextMost)}'";
}

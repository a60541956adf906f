namespace Orchestrator.Model.Policies;

/// <summary>The rules for names, roles and passwords of users and tokens.</summary>
public static class AccountRules
{
    public const int RecordsMost = 10_000, GrantsMost = 200, SessionsOfUser = 20, TokensOfCreator = 1000;
    public const int NameMost = 120, PasswordLeast = 12, PasswordMost = 256;
    public const long DayMs = 86_400_000, SessionMs = DayMs / 2, InvitationMs = 7 * DayMs;
    public const long TokenMs = 30 * DayMs, TokenMostMs = 366 * DayMs;

    public static string? NameError(string name) =>
        name.Length is > 0 and <= NameMost && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_' or '.' or '@') ? null
            : $"name is '{name}'; it must be up to {NameMost} small letters, digits, '-', '_', '.' or '@'";

    public static string? GroupError(string name) => name.Length is > 0 and <= 256 && !name.Any(char.IsControl) ? null
        : $"group is '{name}'; it must be one line of up to 256 characters";

    public static string? StackError(string stack) =>
        Names.IsGood(stack) ? null : $"stack is '{stack}'; it must be {Names.Accepted}";

    public static string? GrantsError(IReadOnlyList<Grant> grants, int level = FormatLevel.Newest) =>
        grants.Count > GrantsMost ? $"there are {grants.Count} roles; at most {GrantsMost} are accepted"
        : grants.Select(grant => GrantError(grant, level)).FirstOrDefault(error => error is not null);

    public static string? PasswordError(string password) => password.Length is >= PasswordLeast and <= PasswordMost
        ? null : $"the new password must have {PasswordLeast} to {PasswordMost} characters";

    private static string? GrantError(Grant grant, int level) => grant.Role is < UserRole.Viewer or > UserRole.Owner
        ? $"role is {(int)grant.Role}; it must be viewer, operator, deployer or owner"
        : grant.Stack.Length == 0 || (level >= FormatLevel.Fourth && PreviewNames.IsPreview(grant.Stack)) ? null
        : StackError(grant.Stack);
}

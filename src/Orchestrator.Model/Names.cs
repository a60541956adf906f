namespace Orchestrator.Model;

/// <summary>Checks names, which become DNS labels. Underscores are allowed, too, because resolvers accept them and many
/// compose files use them.</summary>
public static class Names
{
    public const string Accepted = "1 to 63 letters, digits, '-' or '_', with a letter or digit at both ends";

    private const int LengthMax = 63;

    public static bool IsGood(string name) =>
        name.Length is > 0 and <= LengthMax && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <summary>Returns the rule that a service's name breaks, or null if the name is valid.</summary>
    public static string? ServiceError(string name)
    {
        if (name.Length > LengthMax || !name.Split('.').All(IsGood))
            return $"it must be {Accepted}, and may have dots between such parts";
        return IsSlotOf(name, out var service) ? $"it must not end in a dot and a number, because that names a replica of {service}" : null;
    }

    /// <summary>Returns the rule that the name of a network or volume breaks, or null if the name is valid.</summary>
    public static string? ResourceError(string name) =>
        name.Length is > 0 and <= LengthMax && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') ? null
            : "it must be 1 to 63 letters, digits, '-', '_' or '.'";

    /// <summary>Returns whether the name ends in a dot and a number, like names that belong to one slot. For example,
    /// "data.1" is the volume "data" of slot 1.</summary>
    public static bool IsSlotOf(string name, out string whole)
    {
        var dot = name.LastIndexOf('.');
        whole = dot < 0 ? name : name[..dot];
        return dot > 0 && dot < name.Length - 1 && name.AsSpan(dot + 1).IndexOfAnyExceptInRange('0', '9') < 0;
    }
}

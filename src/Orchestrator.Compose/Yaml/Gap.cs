namespace Orchestrator.Compose.Yaml;

/// <summary>A variable without a default that has left nothing in a value.</summary>
/// <param name="IsSet">True if the variable is set, but empty.</param>
internal sealed record Gap(string Name, bool IsSet)
{
    /// <summary>True for <c>$NAME</c> without braces.</summary>
    public bool IsBare { get; init; }

    /// <summary>True if a letter or a digit stands before the dollar sign.</summary>
    public bool IsInWord { get; init; }

    /// <summary>Returns whether the dollar sign probably belongs to a password or a hash. The name is then a part of
    /// that secret, and no message may show it.</summary>
    /// <param name="isOfSecret">True if the value is named like a secret.</param>
    public bool LooksLiteral(bool isOfSecret)
    {
        var hasLower = Name.Any(char.IsAsciiLetterLower);
        var isMixed = hasLower && Name.Any(char.IsAsciiLetterUpper);
        return IsBare && !IsSet && (isMixed || (isOfSecret ? hasLower || IsInWord : hasLower && IsInWord));
    }
}

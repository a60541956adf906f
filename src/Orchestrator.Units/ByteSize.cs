using System.Buffers;
using System.Globalization;

namespace Orchestrator.Units;

/// <summary>
/// Parses sizes such as "512M", "1gb", "64KiB" and "1048576". Units are powers of 1024, as in Docker.
/// </summary>
public static class ByteSize
{
    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789.");

    public const string Accepted = "a size in bytes such as 512M, 1gb or 1048576";

    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        if (Read(text) is not var (amount, factor) || IsTooLarge(amount, factor))
            return false;
        bytes = (long)(amount * factor);
        return true;
    }

    /// <summary>Returns true if the text has the form of a size, but no 64-bit number can hold it.</summary>
    public static bool IsTooLarge(string text) => Read(text) is var (amount, factor) && IsTooLarge(amount, factor);

    private static bool IsTooLarge(decimal amount, long factor) => amount > (decimal)long.MaxValue / factor;

    private static (decimal Amount, long Factor)? Read(string text)
    {
        var digits = text.AsSpan().IndexOfAnyExcept(s_digits);
        var number = digits < 0 ? text : text[..digits];
        if (!decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var amount))
            return null;
        var factor = Factor(text[number.Length..].TrimStart().ToLowerInvariant());
        return factor == 0 ? null : (amount, factor);
    }

    private static long Factor(string unit) => unit switch
    {
        "" or "b" => 1,
        "k" or "kb" or "kib" => 1L << 10,
        "m" or "mb" or "mib" => 1L << 20,
        "g" or "gb" or "gib" => 1L << 30,
        "t" or "tb" or "tib" => 1L << 40,
        "p" or "pb" or "pib" => 1L << 50,
        _ => 0,
    };
}

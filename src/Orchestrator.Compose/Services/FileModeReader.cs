using System.Globalization;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the permissions of a file.</summary>
internal static class FileModeReader
{
    private const int Most = 0xFFF;

    // These are the modes that are likely behind a decimal number whose digits could also be octal.
    private static readonly string[] PrintedModes =
        ["0400", "0500", "0555", "0640", "0644", "0660", "0664", "0770", "0777", "1770", "1777"];

    /// <summary>
    /// Reads a file mode. Text such as "0440" is octal. A number without quotes is decimal, unless it begins with 0.
    /// <c>docker compose config</c> and <c>docker stack config</c> write modes in this way. Such a number is
    /// refused if its author has probably meant it as octal.
    /// </summary>
    /// <returns>The mode, or null after an error.</returns>
    public static int? Read(Field field, string accepted)
    {
        if (field.Written(accepted) is not { } text)
            return null;
        var octal = Octal(text);
        if (field.Node is not YamlScalar { IsNumber: true } || text.StartsWith('0'))
            return octal ?? Refuse(field, accepted);
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var mode) || mode > Most)
            return Refuse(field, accepted);
        var decimalMode = Convert.ToString(mode, 8).PadLeft(4, '0');
        if (octal is null || PrintedModes.Contains(decimalMode))
            return mode;
        field.Refuse(
            $"{text} without a leading 0 is a decimal number, which gives the mode {decimalMode}; write the octal "
            + $"mode in quotes, such as \"{text.PadLeft(4, '0')}\"");
        return null;
    }

    /// <summary>Parses an octal mode such as "0440", "440" or "0o440". Returns null if the text is not a
    /// mode.</summary>
    public static int? Octal(string text)
    {
        var digits = text.StartsWith("0o", StringComparison.Ordinal) ? text[2..] : text;
        if (digits is not { Length: > 0 and <= 5 } || !digits.All(c => c is >= '0' and <= '7'))
            return null;
        return Convert.ToInt32(digits, 8) is <= Most and var mode ? mode : null;
    }

    private static int? Refuse(Field field, string accepted)
    {
        field.Expected(accepted);
        return null;
    }
}

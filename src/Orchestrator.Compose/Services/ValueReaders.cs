using System.Globalization;
using Orchestrator.Compose.Fields;
using Orchestrator.Units;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads values with units. Each method returns null after it has reported an error that lists the accepted values.
/// </summary>
internal static class ValueReaders
{
    private const decimal MaxCpus = 100_000;

    /// <summary>Reads a duration in milliseconds.</summary>
    public static long? Duration(Field field)
    {
        if (field.Written(Units.Duration.Accepted) is not { } text)
            return null;
        if (Units.Duration.TryParse(text, out var milliseconds))
            return milliseconds;
        field.Expected(Units.Duration.Accepted);
        return null;
    }

    public static int Percent(Field field, int most)
    {
        var accepted = string.Create(CultureInfo.InvariantCulture, $"a share such as 70%, 1% to {most}%");
        if (field.Written(accepted) is not { } text)
            return 1;
        if (int.TryParse(text.EndsWith('%') ? text[..^1] : "", NumberStyles.None, CultureInfo.InvariantCulture, out var percent) && percent >= 1 && percent <= most)
            return percent;
        field.Expected(accepted);
        return 1;
    }

    /// <summary>Reads a size in bytes. 0 means no limit or the default.</summary>
    public static long? Bytes(Field field)
    {
        if (field.Written(ByteSize.Accepted) is not { } text)
            return null;
        if (ByteSize.TryParse(text, out var bytes) && (bytes > 0 || !text.AsSpan().ContainsAnyInRange('1', '9')))
            return bytes;
        field.Expected(ByteSize.Accepted);
        return null;
    }

    /// <summary>Reads cores in billionths of a core. 0 means no limit.</summary>
    public static long? NanoCpus(Field field)
    {
        const string accepted = "a number of cores such as 0.5 or 2";
        if (field.Written(accepted) is not { } text)
            return null;
        if (text.Length <= 20 && decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cpus)
            && cpus <= MaxCpus && (cpus == 0 || cpus * 1_000_000_000 >= 1))
            return (long)(cpus * 1_000_000_000);
        field.Expected(accepted);
        return null;
    }
}

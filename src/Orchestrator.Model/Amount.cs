using System.Globalization;

namespace Orchestrator.Model;

/// <summary>Formats amounts for users.</summary>
public static class Amount
{
    private static readonly (long Size, string Name)[] s_units = [(1L << 40, "TiB"), (1L << 30, "GiB"), (1L << 20, "MiB"), (1L << 10, "KiB")];

    /// <summary>Returns text such as "512 MiB" or "1.5 GiB".</summary>
    public static string Bytes(long bytes)
    {
        foreach (var (size, name) in s_units)
            if (bytes >= size)
                return string.Create(CultureInfo.InvariantCulture, $"{(decimal)bytes / size:0.##} {name}");
        return string.Create(CultureInfo.InvariantCulture, $"{bytes} B");
    }

    /// <summary>Returns text such as "0.5 cpus".</summary>
    public static string Cpus(long nanoCpus) => string.Create(CultureInfo.InvariantCulture, $"{nanoCpus / 1e9m:0.###} cpus");

    /// <summary>Returns rounded text such as "3.2 s", "5 min" or "90 days".</summary>
    public static string Time(long milliseconds) => FormattableString.Invariant(milliseconds switch
    {
        < 120_000 => $"{milliseconds / 1e3:0.#} s",
        < 7_200_000 => $"{milliseconds / 6e4:0.#} min",
        < 172_800_000 => $"{milliseconds / 36e5:0.#} h",
        _ => (FormattableString)$"{milliseconds / 864e5:0.#} days",
    });

    /// <summary>Returns text such as "3.2 s".</summary>
    public static string Seconds(long milliseconds) => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1e3m:0.###} s");
}

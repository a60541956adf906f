using System.Globalization;
using System.Runtime.Versioning;
using System.Text;

namespace Orchestrator.Transport;

/// <summary>
/// Overwrites secrets in the command line of this process, because every user of the machine can read it with
/// <c>ps</c>.
/// </summary>
public static class HiddenArguments
{
    private const int StartOfArgumentsField = 48;

    /// <summary>
    /// Replaces the secrets with asterisks. Programs must call this first, because other users can read the secrets
    /// until then. If the kernel refuses the change, the secrets stay visible.
    /// </summary>
    /// <param name="secretOf">A function that gets the previous argument and the present one. It returns the index at
    /// which a secret begins in the present one, or the length of the argument if it has no secret.</param>
    [SupportedOSPlatform("linux")]
    public static void Hide(Func<string, string, int> secretOf)
    {
        try
        {
            var line = File.ReadAllBytes("/proc/self/cmdline");
            var masked = Mask(line, secretOf);
            if (masked.AsSpan().SequenceEqual(line))
                return;
            using var memory = File.OpenHandle("/proc/self/mem", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            RandomAccess.Write(memory, masked, StartOfArguments());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return;
        }
    }

    /// <summary>
    /// Returns the index at which an option's secret begins in the argument, as in "--token SECRET" or
    /// "--token=SECRET".
    /// </summary>
    public static int After(string option, string before, string argument) =>
        before == option ? 0 : argument.StartsWith(option + "=", StringComparison.Ordinal) ? option.Length + 1 : argument.Length;

    /// <summary>
    /// Returns the index at which VALUE begins in "NAME=VALUE", "-eNAME=VALUE" and "--env=NAME=VALUE".
    /// </summary>
    public static int AfterName(string argument)
    {
        var whole = argument.StartsWith("--", StringComparison.Ordinal) ? 3 : 2;
        var parts = argument.Split('=', whole);
        return argument.Length - (parts.Length == whole ? parts[^1].Length : 0);
    }

    /// <param name="line">The arguments, each followed by a NUL.</param>
    /// <param name="secretOf">See <see cref="Hide"/>.</param>
    /// <returns>The same number of bytes, with asterisks in place of the secrets.</returns>
    public static byte[] Mask(ReadOnlySpan<byte> line, Func<string, string, int> secretOf)
    {
        // The encoding Latin-1 maps each byte to one character and back, so arguments in any encoding stay intact.
        var arguments = Encoding.Latin1.GetString(line).Split('\0');
        return Encoding.Latin1.GetBytes(string.Join('\0', arguments.Select((a, i) => a[..secretOf(i > 0 ? arguments[i - 1] : "", a)].PadRight(a.Length, '*'))));
    }

    private static long StartOfArguments()
    {
        // The fields are separated by spaces. They are counted from the last parenthesis, because the program's name
        // before it may contain spaces.
        var status = File.ReadAllText("/proc/self/stat");
        return long.Parse(status[(status.LastIndexOf(')') + 2)..].Split(' ')[StartOfArgumentsField - 3], CultureInfo.InvariantCulture);
    }
}

using System.Text;

namespace Orchestrator.Cli.Setup;

/// <summary>Runs <c>deploy/requirements.sh</c> on another machine. The packages run the same script.</summary>
internal static class MachineRequirements
{
    private const string Start = "requirements:", Met = "requirements: met";
    private const int MissesMost = 10;

    /// <summary>Returns the input for <see cref="Script"/>.</summary>
    public static Stream OpenInput() =>
        new MemoryStream(Encoding.UTF8.GetBytes(Release.FindResource("requirements.sh")!.ReplaceLineEndings("\n")));

    /// <param name="withPackages">True if a package manager will install the libraries that are absent.</param>
    public static string Script(bool withPackages) => $"""
        echo; echo {Start}; sh -c "$(cat)" requirements.sh {(withPackages ? "--with-packages" : "")} 2>&1 &&
        echo {Met}; true
        """;

    /// <summary>Returns a sentence for each miss. The login scripts of the machine may print other lines.</summary>
    public static IReadOnlyList<string> ReadMisses(string output)
    {
        var lines = output.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .SkipWhile(line => line != Start).Skip(1).ToList();
        return lines.Contains(Met) ? []
            : [.. lines.Take(MissesMost).Select(Text.OneLine).DefaultIfEmpty("the check of the machine has failed")];
    }
}

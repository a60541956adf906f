using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Options;

/// <summary>Gives Docker's flags for lists to a command that prints with <see cref="Session.Show"/>.</summary>
internal static class ListOptions
{
    /// <summary>Sets the code of a command like <see cref="Shell.On"/>.</summary>
    public static Command OnList(
        this Shell shell, Command command, Func<Session, ParseResult, CancellationToken, Task<int>> run)
    {
        var format = Flag.Text("--format", "TEMPLATE", "json, or a template for each row, also after 'table '");
        var filters = Flag.Many("--filter", "NAME=VALUE", "only the rows with this value", "-f");
        var quiet = Flag.Switch("--quiet", "print only ids or names", "-q");
        var whole = Flag.Switch("--no-trunc", "shorten nothing");
        foreach (var option in new Option[] { format, filters, quiet, whole })
            command.Add(option);
        return shell.On(command, (session, parse, stop) =>
        {
            session.Listing = new Listing
            {
                Format = parse.GetValue(format) is "" or "table" or "pretty" ? null : parse.GetValue(format),
                Filters = [.. Flag.Each(parse, filters, ReadFilter)], IsQuiet = parse.GetValue(quiet),
                IsWhole = parse.GetValue(whole),
            };
            return run(session, parse, stop);
        });
    }

    private static string ReadFilter(string text) =>
        text.Split('=') is [{ Length: > 0 }, _, ..] ? text : throw new FormatException("expected NAME=VALUE");
}

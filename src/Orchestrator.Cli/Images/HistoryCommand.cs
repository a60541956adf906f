using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc history`, which lists the steps by which an image was built.</summary>
internal static class HistoryCommand
{
    private const int CommandLengthMax = 45;

    // The text that Docker shows instead of an id for a step whose result is not stored as an image.
    private const string NoImage = "<missing>";

    public static Command Create(Shell shell)
    {
        var name = new Argument<string>("IMAGE") { Description = "name, digest, or its first characters" };
        var whole = Flag.Switch("--no-trunc", "print whole digests and commands");
        var quiet = Flag.Switch("--quiet", "print only digests", "-q");
        return shell.On(
            new Command("history", "List the steps that made an image") { name, whole, quiet },
            async (session, parse, cancellation) =>
            {
                var request = new ImageName { Name = parse.GetRequiredValue(name) };
                var steps = (await session.Images.HistoryAsync(request, cancellationToken: cancellation)).Steps;
                var isWhole = parse.GetValue(whole);
                if (!parse.GetValue(quiet))
                    return session.Show(() => JsonOutput.List(steps, JsonOutput.Of), () => Table(steps, isWhole));
                foreach (var step in steps)
                    session.Out.WriteLine(Digest(step, isWhole));
                return ExitCode.Done;
            });
    }

    private static Table Table(IEnumerable<ImageStep> steps, bool isWhole)
    {
        var table = new Table("IMAGE", "CREATED", "CREATED BY", "SIZE", "COMMENT");
        foreach (var step in steps)
            table.Add(
                Digest(step, isWhole), step.CreatedMs == 0 ? "" : Text.Age(step.CreatedMs) + " ago",
                isWhole ? step.CreatedBy : Cut(step.CreatedBy), Amount.Bytes(step.SizeBytes), step.Comment);
        return table;
    }

    private static string Digest(ImageStep step, bool isWhole) =>
        step.Digest.Length == 0 ? NoImage : isWhole ? step.Digest : Text.ShortId(step.Digest["sha256:".Length..]);

    private static string Cut(string command) =>
        command.Length > CommandLengthMax ? command[..(CommandLengthMax - 1)] + "…" : command;
}

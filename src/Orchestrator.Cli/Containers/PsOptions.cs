using System.CommandLine;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Containers;

/// <summary>The flags of <c>docker ps</c> that other lists lack.</summary>
internal sealed class PsOptions
{
    private readonly Option<bool> _all = Flag.Switch("--all", "include those that have ended", "-a");
    private readonly Option<bool> _latest = Flag.Switch("--latest", "show only the newest one", "-l");

    public Option<long?> Last { get; init; } = Flag.Number("--last", "show only so many, the newest first", "-n");

    public static void RefuseSize(Command command) => HiddenFlags.Refuse(
        command, "use `orc system df` for the sizes, or `orc diff` for the files of a container", "--size");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _all, Last, _latest })
            command.Add(option);
        RefuseSize(command);
    }

    public bool HasEnded(ParseResult parse) => parse.GetValue(_all) || CountOf(parse) is not null;

    public int? CountOf(ParseResult parse) =>
        parse.GetValue(_latest) ? 1 : parse.GetValue(Last) is >= 0 and var count ? int.CreateSaturating(count) : null;
}

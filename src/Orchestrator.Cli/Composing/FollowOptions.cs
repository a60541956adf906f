using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>The flags that say which logs <c>up</c> follows, and when it ends.</summary>
internal sealed class FollowOptions
{
    private readonly Option<bool> _bare = Flag.Switch("--no-log-prefix", "show no names before the lines of logs");
    private readonly Option<bool> _times = Flag.Switch("--timestamps", "show the times of these lines");
    private readonly Option<string[]> _shown = Flag.Many("--attach", "SERVICE", "show only the logs of this service");
    private readonly Option<string[]> _hidden = Flag.Many("--no-attach", "SERVICE", "hide the logs of this service");
    private readonly Option<bool> _needed = Flag.Switch("--attach-dependencies", "show the logs of dependencies, too");
    private readonly Option<bool> _onExit = Flag.Switch("--abort-on-container-exit", "stop when a replica ends");
    private readonly Option<bool> _onFailure = Flag.Switch("--abort-on-container-failure", "stop when one fails");

    private readonly Option<string?> _judge =
        Flag.Text("--exit-code-from", "SERVICE", "stop when a replica ends, and return the exit code of this service");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _bare, _times, _shown, _hidden, _needed, _onExit, _onFailure, _judge })
            command.Add(option);
    }

    /// <exception cref="RefusedException">A flag names another service, or needs a command that stays.</exception>
    public void Check(ParseResult parse, List<string> chosen, bool isAttached)
    {
        Option[] staying = [_shown, _needed, _onExit, _onFailure, _judge];
        if (!isAttached && Array.Find(staying, each => parse.GetResult(each) is { Implicit: false }) is { } flag)
            throw new RefusedException($"{flag.Name} cannot be used with -d, --wait or --no-start", ExitCode.Usage);
        ServiceChoice.Check(chosen, (parse.GetValue(_shown) ?? []).Append(parse.GetValue(_judge)).OfType<string>());
    }

    /// <summary>Gives Compose's default, no restart, to the services whose end the command awaits.</summary>
    public void PreventRestarts(ParseResult parse, ComposeResult files, List<string> started)
    {
        var written = files.Facts.WrittenKeys?.Keys;
        foreach (var spec in files.Spec!.Services.Where(spec => Aborts(parse) && started.Contains(spec.Name)))
            if (DefaultKeys.NameOf(spec.Name, DefaultKeys.RestartKey) is var key && written?.Contains(key) == false
                && !spec.IsJob())
            {
                spec.Restart = new RestartPolicy { Condition = RestartCondition.None };
                written.Add(key);
            }
    }

    public LogLines CreateLines(Session session, ParseResult parse) =>
        new LogLines(session, parse.GetValue(_times), prefix: !parse.GetValue(_bare));

    /// <param name="named">The named services, or all chosen ones if none is named.</param>
    public List<string> ChooseShown(ParseResult parse, List<string> named, List<string> chosen) =>
    [
        .. (parse.GetValue(_shown) is [_, ..] only ? [.. only] : parse.GetValue(_needed) ? chosen : named)
            .Except(parse.GetValue(_hidden) ?? []),
    ];

    /// <returns>Null if the command goes on until all services have ended.</returns>
    public AbortRule? FindAbort(ParseResult parse, StackSpec file, List<string> chosen, DeployedProject before) =>
        !Aborts(parse) ? null : new AbortRule(file, chosen, before.Replicas)
        {
            Judge = parse.GetValue(_judge), NeedsFailure = parse.GetValue(_onFailure) && !parse.GetValue(_onExit),
        };

    private bool Aborts(ParseResult parse) =>
        parse.GetValue(_onExit) || parse.GetValue(_onFailure) || parse.GetValue(_judge) is not null;
}

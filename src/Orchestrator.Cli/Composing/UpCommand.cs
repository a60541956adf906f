using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Cli.Waiting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose up</c> and <c>create</c>. Unlike an apply, they follow no tag that nobody has
/// pulled, and keep the services that the file lacks.</summary>
internal sealed class UpCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions { AsksCluster = true };
    private readonly ServiceChoice _services = new ServiceChoice();
    private readonly ImageOptions _images = new ImageOptions();
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly Option<bool> _orphans = Flag.Switch("--remove-orphans", "remove the services that the file lacks");
    private readonly Option<bool> _recreate = Flag.Switch("--force-recreate", "replace replicas without a change, too");
    private readonly Option<bool> _renew = Flag.Switch(
        "--renew-anon-volumes", "replace the replicas, and move their anonymous volumes to the trash", "-V");
    private readonly Option<bool> _keep = Flag.Switch("--no-recreate", "change no service that exists");
    private readonly Option<string[]> _scale = Flag.Many("--scale", "SERVICE=N", "number of replicas");
    private readonly Option<bool> _detach = Flag.Switch("--detach", "return when the replicas have started", "-d");
    private readonly Option<bool> _wait = Flag.Switch("--wait", "return when all services are healthy");
    private readonly Option<long?> _limit = Flag.Number("--wait-timeout", "seconds for --wait [300]");
    private readonly Option<bool> _noStart = Flag.Switch("--no-start", "leave new services stopped");
    private readonly Option<bool> _bare = Flag.Switch("--no-log-prefix", "show no names before the lines of logs");
    private readonly Option<bool> _times = Flag.Switch("--timestamps", "show the times of these lines");

    public static Command Up(Shell shell)
    {
        var up = new UpCommand();
        var command = new Command("up", "Start or update the services of a compose file, as `docker compose up` does")
        {
            up._detach, up._wait, up._limit, up._noStart, up._bare, up._times,
        };
        HiddenFlags.Accept(command, "--timeout -t=", "--no-color", "--menu");
        HiddenFlags.Refuse(command,
            "the nodes do not see this machine's files; repeat `up -d` after an edit", "--watch -w");
        HiddenFlags.Refuse(
            command, "a cluster restarts its services; `orc compose run --rm SERVICE` returns a program's exit code",
            "--exit-code-from=", "--abort-on-container-exit", "--abort-on-container-failure");
        return up.Complete(shell, command);
    }

    public static Command Create(Shell shell) =>
        new UpCommand().Complete(shell, new Command("create", "Create the services, and leave new ones stopped"));

    private static (string Service, int Replicas) ReadScale(string text) => text.Split('=') is [var name, var number]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas) ? (name, replicas)
            : throw new FormatException("expected SERVICE=N, such as web=3");

    private Command Complete(Shell shell, Command command)
    {
        _services.AddTo(command);
        _images.AddTo(command);
        foreach (var option in new Option[] { _orphans, _recreate, _renew, _keep, _scale })
            command.Add(option);
        _compose.AddTo(command);
        _consent.AddTo(command);
        return shell.On(command, RunAsync);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var onlyCreates = parse.CommandResult.Command.Name == "create" || parse.GetValue(_noStart);
        var isAttached = !(onlyCreates || parse.GetValue(_detach) || parse.GetValue(_wait));
        var progress = session.ForProgress(redraws: !isAttached);
        var files = ReadFiles(session, parse);
        var chosen = _services.Read(parse, files);
        var before = await DeployedProject.ReadAsync(session, files.Spec!.Name, stop);
        var scope = ReadScope(parse, chosen, before, onlyCreates);
        var apply = new ProjectApply(progress, parse, _consent, files);
        var built = await _images.PrepareAsync(progress, parse, files, [.. scope.Services], stop);
        var request = apply.RequestFor(scope, built);
        var answer = scope.Services.Count > 0 ? await apply.SendAsync(request, stop) : new ApplyStackResponse();
        var sent = answer.Files;
        var change = ApplyCommand.Print(session.Json ? session : progress, before.Stack, answer);
        if (onlyCreates)
            return ExitCode.Done;
        if (parse.GetValue(_keep) && before.Find(chosen).FindAll(service => service.Stopped) is [_, ..] stopped)
            change = change with { Revision = await SwitchCommands.StartAsync(session, stopped, stop) };
        var starts = change with { Judged = chosen, AwaitsOnlyStarts = !parse.GetValue(_wait) };
        var limit = parse.GetValue(_limit) is > 0 and var seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
        var wait = new StackWait(progress, before.Stack, starts, limit, StackJudge.UsualSettle)
        {
            ListsAddresses = true,
        };
        if (isAttached)
            return await Attach(session, parse, before, chosen).RunAsync(wait, stop);
        var exitCode = await wait.RunAsync(stop);
        if (exitCode == ExitCode.Done && sent is { Awaited.Count: > 0 })
            await OfferedProject.CheckArrivalAsync(session, request, sent, stop);
        return exitCode;
    }

    private AttachedUp Attach(Session session, ParseResult parse, DeployedProject before, List<string> chosen)
    {
        var lines = new LogLines(session, parse.GetValue(_times), prefix: !parse.GetValue(_bare));
        var shown = _services.Named(parse) is [_, ..] named ? [.. named.Distinct()] : chosen;
        return new AttachedUp(session, before.Stack, shown, lines)
        {
            Started = chosen.FindAll(name => !before.IsActive(name)),
        };
    }

    private ComposeResult ReadFiles(Session session, ParseResult parse)
    {
        if (parse.GetValue(_keep) && Array.Find([_recreate, _renew], parse.GetValue) is { } contrary)
            throw new RefusedException($"{contrary.Name} and --no-recreate cannot be used together", ExitCode.Usage);
        if (parse.GetValue(_limit) is < 0 or > int.MaxValue)
            throw new RefusedException($"--wait-timeout: expected 0 to {int.MaxValue} seconds", ExitCode.Usage);
        var counts = Flag.Each(parse, _scale, ReadScale).ToList();
        var files = _compose.Read(session, parse, services: _services.Named(parse));
        ServiceChoice.Check(files, counts.Select(count => count.Service));
        foreach (var (name, replicas) in counts)
            files.Spec!.Services.FirstOrDefault(service => service.Name == name)?.Replicas = replicas;
        return files;
    }

    private ApplyScope ReadScope(ParseResult parse, List<string> chosen, DeployedProject before, bool onlyCreates)
    {
        var kept = parse.GetValue(_keep) ? before.Services.Select(service => service.Name) : [];
        var recreated = _services.Named(parse) is [_, ..] named ? [.. named] : chosen;
        return new ApplyScope
        {
            Services = { chosen.Except(kept) }, RenewsVolumes = parse.GetValue(_renew),
            Recreated = { parse.GetValue(_recreate) || parse.GetValue(_renew) ? recreated : [] },
            RemovesOrphans = parse.GetValue(_orphans), KeepsDigests = true, OnlyCreates = onlyCreates,
            RestartsEnded = !onlyCreates,
        };
    }
}

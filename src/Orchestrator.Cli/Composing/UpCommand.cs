using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose up</c>, <c>create</c> and <c>scale</c>. Unlike an apply, they follow no tag that
/// nobody has pulled, and keep the services that the file lacks.</summary>
internal sealed class UpCommand(ServiceChoice services)
{
    private readonly ComposeOptions _compose = new ComposeOptions { AsksCluster = true };
    private readonly ImageOptions _images = new ImageOptions();
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly OrphanOption _orphans = new OrphanOption();
    private readonly FollowOptions _follow = new FollowOptions();
    private readonly HealthWait _wait = new HealthWait();
    private readonly Option<long?> _timeout = StopTime.Option();
    private readonly Option<bool> _recreate = Flag.Switch("--force-recreate", "replace replicas without a change, too");
    private readonly Option<bool> _needed = Flag.Switch("--always-recreate-deps", "replace those of the dependencies");
    private readonly Option<bool> _renew = Flag.Switch(
        "--renew-anon-volumes", "replace the replicas, and move their anonymous volumes to the trash", "-V");
    private readonly Option<bool> _keep = Flag.Switch("--no-recreate", "change no service that exists");
    private readonly Option<string[]> _scale = Flag.Many("--scale", "SERVICE=N", "number of replicas");
    private readonly Option<bool> _detach = Flag.Switch("--detach", "return when the replicas have started", "-d");
    private readonly Option<bool> _noStart = Flag.Switch("--no-start", "leave new services stopped");

    public static Command Up(Shell shell)
    {
        var up = new UpCommand(new ServiceChoice());
        var command = new Command("up", "Start or update the services of a compose file, as `docker compose up` does")
        {
            up._detach, up._noStart, up._timeout, up._needed,
        };
        up._wait.AddTo(command);
        up._follow.AddTo(command);
        HiddenFlags.Accept(command, "--no-color", "--menu");
        HiddenFlags.Refuse(
            command, "the nodes do not see this machine's files; repeat `up -d` after an edit", "--watch -w");
        return up.Complete(shell, up.AddChoices(command));
    }

    public static Command Create(Shell shell)
    {
        var create = new UpCommand(new ServiceChoice());
        return create.Complete(
            shell, create.AddChoices(new Command("create", "Create the services, and leave new ones stopped")));
    }

    public static Command Scale(Shell shell)
    {
        var words = new Argument<string[]>("SERVICE=N")
        {
            Description = "services with their numbers of replicas", Arity = ArgumentArity.OneOrMore,
        };
        return new UpCommand(new ServiceChoice { Words = words, HasCounts = true })
            .Complete(shell, new Command("scale", "Do as `up -d` does, with other numbers of replicas"));
    }

    private Command AddChoices(Command command)
    {
        _images.AddTo(command);
        foreach (var option in new Option[] { _orphans.Switch, _recreate, _renew, _keep, _scale })
            command.Add(option);
        _compose.AddTo(command);
        return command;
    }

    private Command Complete(Shell shell, Command command)
    {
        services.AddTo(command);
        _consent.AddTo(command);
        var dryRun = DryRunOption.AddTo(command, "show the changes, and make none");
        return shell.On(command, (session, parse, stop) => RunAsync(session, parse, parse.GetValue(dryRun), stop));
    }

    private bool OnlyCreates(ParseResult parse) =>
        parse.CommandResult.Command.Name == "create" || parse.GetValue(_noStart);

    private bool IsAttached(ParseResult parse) =>
        !(OnlyCreates(parse) || services.HasCounts || parse.GetValue(_detach) || _wait.IsAsked(parse));

    private async Task<int> RunAsync(Session session, ParseResult parse, bool isDry, CancellationToken stop)
    {
        var (files, limit) = (ReadFiles(session, parse), _wait.ReadLimit(parse));
        var (chosen, progress) = (services.Read(parse, files), session.ForProgress(redraws: !IsAttached(parse)));
        _follow.Check(parse, chosen, IsAttached(parse));
        var before = await DeployedProject.ReadAsync(session, files.Spec!.Name, stop);
        _follow.PreventRestarts(parse, files, chosen.FindAll(name => !before.IsActive(name)));
        var scope = ReadScope(parse, files, chosen, before);
        scope.Ending = await StopTime.ReadAsync(session, parse.GetValue(_timeout), keepsFiles: false, stop);
        if (isDry)
            return await ShowPlanAsync(session, parse, files, scope, stop);
        var apply = new ProjectApply(progress, parse, _consent, files);
        var built = await _images.PrepareAsync(progress, parse, files, [.. scope.Services], stop);
        var request = apply.RequestFor(scope, built);
        var answer = scope.Services.Count > 0 ? await apply.SendAsync(request, stop) : new ApplyStackResponse();
        var sent = answer.Files;
        var change = ApplyCommand.Print(session.Json ? session : progress, before.Stack, answer);
        if (OnlyCreates(parse))
            return ExitCode.Done;
        if (parse.GetValue(_keep) && before.Find(chosen).FindAll(service => service.Stopped) is [_, ..] stopped)
            change = change with { Revision = await SwitchCommands.StartAsync(session, stopped, stop) };
        var starts = change with { Judged = chosen, AwaitsOnlyStarts = !_wait.IsAsked(parse) };
        var abort = _follow.FindAbort(parse, files.Spec, chosen, before) is { } rule
            ? rule with { Revision = change.Revision } : null;
        var wait = new StackWait(progress, before.Stack, starts, limit, StackJudge.UsualSettle)
        {
            ListsAddresses = true, IsFollowedByStop = IsAttached(parse),
        };
        if (IsAttached(parse))
            return await Attach(session, parse, before, chosen, abort, scope.Ending).RunAsync(wait, stop);
        var exitCode = await wait.RunAsync(stop);
        if (exitCode == ExitCode.Done && sent is { Awaited.Count: > 0 })
            await OfferedProject.CheckArrivalAsync(session, request, sent, stop);
        return exitCode;
    }

    private async Task<int> ShowPlanAsync(
        Session session, ParseResult parse, ComposeResult files, ApplyScope scope, CancellationToken stop)
    {
        scope.KeepsDigests = !_images.Pulls(parse);
        if (scope.Services.Count > 0)
            await PlanCommand.ShowAsync(session, files, scope, null, stop);
        session.Error.WriteLine("dry run: nothing was changed");
        return ExitCode.Done;
    }

    private AttachedUp Attach(
        Session session, ParseResult parse, DeployedProject before, List<string> chosen, AbortRule? abort, Ending? how)
    {
        var named = services.Named(parse) is [_, ..] words ? [.. words.Distinct()] : chosen;
        return new AttachedUp(session, before.Stack, named, _follow.CreateLines(session, parse))
        {
            Started = chosen.FindAll(name => !before.IsActive(name)), Shown = _follow.ChooseShown(parse, named, chosen),
            Abort = abort, Ending = new Ending(how ?? new Ending()) { KeepsFiles = true },
        };
    }

    private ComposeResult ReadFiles(Session session, ParseResult parse)
    {
        if (parse.GetValue(_keep) && Array.Find([_recreate, _renew, _needed], parse.GetValue) is { } contrary)
            throw new RefusedException($"{contrary.Name} and --no-recreate cannot be used together", ExitCode.Usage);
        var counts = (parse.GetValue(_scale) ?? []).Concat(services.HasCounts ? parse.GetValue(services.Words)! : [])
            .Select(ServiceCommands.ReadScale).ToList();
        var files = _compose.Read(session, parse, services: services.Named(parse));
        ServiceChoice.Check(files, counts.Select(count => count.Name));
        foreach (var (name, replicas) in counts)
            files.Spec!.Services.FirstOrDefault(service => service.Name == name)?.Replicas = replicas;
        return files;
    }

    private ApplyScope ReadScope(ParseResult parse, ComposeResult files, List<string> chosen, DeployedProject before)
    {
        var kept = parse.GetValue(_keep) ? before.Services.Select(service => service.Name) : [];
        var named = services.Named(parse) is [_, ..] words ? [.. words] : chosen;
        var recreated = parse.GetValue(_recreate) || parse.GetValue(_renew) ? named : [];
        var steps = files.Spec!.Services.SelectMany(StartSteps.Of);
        return new ApplyScope
        {
            Services = { chosen.Except(kept) }, RenewsVolumes = parse.GetValue(_renew),
            Recreated = { recreated.Union(parse.GetValue(_needed) ? chosen.Except(named).Except(steps) : []) },
            RemovesOrphans = _orphans.IsSet(parse, files.Document?.Variables), KeepsDigests = true,
            OnlyCreates = OnlyCreates(parse), RestartsEnded = !OnlyCreates(parse),
        };
    }
}

using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose run</c>, which runs a service once as the file has it, with exact streams.
/// </summary>
internal sealed class RunCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions { AsksCluster = true };
    private readonly RunOptions _settings = new RunOptions();
    private readonly ImageOptions _images = new ImageOptions();
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly OrphanOption _orphans = new OrphanOption();
    private readonly Option<bool> _remove = Flag.Switch("--rm", "remove the record and the log of the run at its end");
    private readonly Option<bool> _detach = Flag.Switch("--detach", "print the name of the run, and return", "-d");
    private readonly Option<bool> _alone = Flag.Switch("--no-deps", "start no missing dependencies");
    private readonly Option<bool> _noTty = Flag.Switch("--no-tty", "allocate no terminal", "-T", "--no-TTY");
    private readonly Option<bool> _input = Flag.Switch("--interactive", "with =false: forward no input", "-i");

    public static Command Create(Shell shell)
    {
        var run = new RunCommand();
        var command = new Command("run", "Run a service of the file once, and return its exit code")
        {
            run._remove, run._detach, run._alone, run._noTty, run._input, run._orphans.Switch,
        };
        run._settings.AddTo(command);
        run._images.AddTo(command);
        run._consent.AddTo(command);
        HiddenFlags.Accept(command, "--tty -t", "--quiet -q");
        HiddenFlags.Refuse(command, "a run gets no traffic; use `orc compose up -d SERVICE`", "--use-aliases");
        HiddenFlags.Refuse(
            command, "a run publishes no ports; start it with -d, and use `orc port-forward`", "--publish -p=",
            "--service-ports -P");
        return shell.On(command, run.RunAsync);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var (name, progress) = (_settings.ServiceOf(parse), session.ForProgress());
        var files = _compose.Read(session, parse, services: [name]);
        ServiceChoice.Check(files, [name]);
        if (files.OnlyScheduled.Contains(name))
            throw new RefusedException(
                $"job {name} has `manual: false`, so only its schedule starts it", ExitCode.Usage);
        var (container, streams) = (_settings.Read(parse, files), ReadStreams(session, parse));
        (container.Tty, container.StdinOpen) = (streams?.Tty == true, streams?.Interactive == true);
        var project = await DeployedProject.ReadAsync(session, files.Spec!.Name, stop);
        if (_orphans.Find(parse, project with { Files = files.Document }) is [_, ..] orphans)
            await Teardown.Of(project, orphans).RunAsync(progress, parse, _consent, stop);
        var needs = new RunDependencies(project, files.Spec, name, withDependencies: !parse.GetValue(_alone));
        var built = await _images.PrepareAsync(progress, parse, files, [name, .. needs.Missing], stop);
        var apply = new ProjectApply(progress, parse, _consent, files);
        if (await needs.StartAsync(progress, apply, built, stop) is not ExitCode.Done and var exitCode)
            return exitCode;
        var once = new RestartPolicy { Condition = RestartCondition.None };
        var request = new StartRunRequest
        {
            Project = apply.RequestFor(new ApplyScope { Services = { name }, KeepsDigests = true }, built),
            Spec = new ServiceSpec { Container = container, Restart = once }, Attached = streams is not null,
            Remove = parse.GetValue(_remove), RequestId = Session.NewRequestId(),
        };
        var answer = await apply.StartRunAsync(request, stop);
        session.Warn(answer.Warnings);
        if (streams is null)
            return session.Say(new StartRunResponse(answer) { Files = null }, answer.Run);
        using var follow = new RunFollow(session, answer.Run, request.Remove) { Streams = streams };
        return await follow.RunAsync();
    }

    private ExecStart? ReadStreams(Session session, ParseResult parse)
    {
        var hasInput = parse.GetResult(_input) is not { Implicit: false } || parse.GetValue(_input);
        var hasTerminal = hasInput && !parse.GetValue(_noTty) && session.Streams.IsPersonal;
        return parse.GetValue(_detach) ? null
            : new ExecStart { Attach = true, Interactive = hasInput, Tty = hasTerminal };
    }
}

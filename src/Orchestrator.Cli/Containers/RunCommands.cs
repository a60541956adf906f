using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Registries;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc run` and `orc create` for containers on this machine.</summary>
internal static class RunCommands
{
    public static Command Run(Shell shell, bool withReplicas)
    {
        var spec = new SpecOptions();
        var attach = new AttachOptions();
        var detach = Flag.Switch("--detach", "run in the background and print the container's id", "-d");
        var streams = Flag.Many("--attach", "stdin|stdout|stderr", "attach only to this stream [all]", "-a");
        var words = Words();
        var cluster = new ClusterRun(shell.Project);
        // A run of a service has the command of that service if it names none.
        words.Arity = ArgumentArity.ZeroOrMore;
        var command = new Command("run", "Run a container on this machine, or else on any node, and attach to it; "
            + "pulls the image if needed") { detach, streams, words };
        cluster.AddTo(command);
        spec.AddTo(command);
        attach.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(words)?.Tokens is null or [] && !cluster.NamesService(result))
                result.AddError("Required argument missing for command: 'run'.");
        });
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var asked = parse.GetValue(detach);
            if ((withReplicas && session.IsLaptop) || cluster.IsAsked(parse))
                return await cluster.RunAsync(session, parse, spec, parse.GetValue(words) ?? [], asked, cancellation);
            if (!asked)
                CheckTerminal(parse, spec);
            var attached = Attached(parse, streams, asked);
            var id = await MadeAsync(session, parse, spec, parse.GetRequiredValue(words), !asked, cancellation);
            if (!asked)
                return await attach.Stream(session, parse, id, Start(parse, spec, attached), attached).RunAsync();
            await StartAsync(session, id, cancellation);
            session.Out.WriteLine(id);
            return ExitCode.Done;
        });
    }

    public static Command Create(Shell shell)
    {
        var spec = new SpecOptions();
        var words = Words();
        var command = new Command("create", "Create a container on this machine without starting it") { words };
        spec.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            session.Out.WriteLine(await MadeAsync(session, parse, spec, parse.GetRequiredValue(words), false, cancellation));
            return ExitCode.Done;
        });
    }

    /// <summary>Starts the container. If that fails, the exit code is 127, 126 or 125, as in `docker run`.</summary>
    public static async Task StartAsync(Session session, string id, CancellationToken cancellation)
    {
        try
        {
            await session.Containers.StartAsync(new LocalName { Name = id }, cancellationToken: cancellation);
        }
        catch (RpcException e)
        {
            throw await NotStartedAsync(session, id, e);
        }
    }

    /// <summary>Creates the error for a container that did not start. The exit code is 127 if the command does not
    /// exist, 126 if it cannot be executed, and 125 otherwise. If the container was created with --rm, it is
    /// removed.</summary>
    public static async Task<RefusedException> NotStartedAsync(Session session, string id, RpcException e)
    {
        var code = ExitCode.NotMade;
        try
        {
            var container = await session.Containers.InspectAsync(new LocalName { Name = id });
            code = container.ExitCode is 126 or 127 ? container.ExitCode : code;
            if (container.Spec.AutoRemove)
                await session.Containers.RemoveAsync(new RemoveLocalRequest { Name = id, Force = true, Volumes = true });
        }
        catch (RpcException)
        {
            // Ignore this error. The agent may have removed the container already, because it was created with --rm.
        }
        return new RefusedException(e.Status.Detail, code);
    }

    private static Argument<string[]> Words() =>
        new("IMAGE [COMMAND]")
        {
            Description = "image, and a command that replaces the image's own",
            Arity = ArgumentArity.OneOrMore,
            CaptureRemainingTokens = true,
        };

    private static void CheckTerminal(ParseResult parse, SpecOptions spec)
    {
        if (parse.GetValue(spec.Tty) && parse.GetValue(spec.Interactive) && Console.IsInputRedirected)
            throw new RefusedException("-i and -t together need a terminal, but standard input is none; leave -t out", ExitCode.NotMade);
    }

    // Returns the streams to attach. The option -a selects them, as in Docker. Without this option, all streams are
    // attached.
    private static string[] Attached(ParseResult parse, Option<string[]> streams, bool detached)
    {
        var named = Flag.Each(parse, streams, t => t.ToLowerInvariant() is var name && (name is "stdin" or "stdout" or "stderr") ? name : throw new FormatException("accepted: stdin, stdout, stderr")).ToArray();
        return named.Length == 0 ? ["stdin", "stdout", "stderr"]
            : detached ? throw new RefusedException("-a and -d cannot be used together", ExitCode.NotMade) : named;
    }

    private static AttachStart Start(ParseResult parse, SpecOptions spec, string[] attached) =>
        new() { Start = true, Stdin = parse.GetValue(spec.Interactive) && attached.Contains("stdin"), Tty = parse.GetValue(spec.Tty) };

    private static async Task<string> MadeAsync(Session session, ParseResult parse, SpecOptions options, string[] words, bool stays, CancellationToken cancellation)
    {
        try
        {
            if (parse.GetValue(options.IdFile) is { } taken && File.Exists(taken))
                throw new RefusedException($"--cidfile: {taken} exists; remove it, or name another file", ExitCode.NotMade);
            var spec = options.Read(parse, words);
            spec.StdinOnce = stays;
            await IsolationOffer.CheckAsync(session, spec.Container.Isolation, cancellation);
            var image = await LocalImageFlow.EnsureAsync(session, words[0], parse.GetValue(options.Pull) ?? "missing", options.Quiet(parse), cancellation);
            if (parse.GetValue(options.PublishAll))
                PublishAll(spec, image, options.Exposed(parse));
            var made = await session.Containers.CreateAsync(new CreateLocalRequest { Name = parse.GetValue(options.Name) ?? "", Spec = spec }, cancellationToken: cancellation);
            session.Warn(made.Warnings);
            if (parse.GetValue(options.IdFile) is { } file)
                await File.WriteAllTextAsync(file, made.Id, cancellation);
            return made.Id;
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            throw new RefusedException(e.Status.Detail, ExitCode.NotMade);
        }
        catch (RefusedException e) when (e.ExitCode != ExitCode.NotMade)
        {
            throw new RefusedException(e.Message, ExitCode.NotMade);
        }
    }

    private static void PublishAll(LocalSpec spec, LocalImage image, IEnumerable<string> exposed)
    {
        var config = System.Text.Json.JsonSerializer.Deserialize(image.Config.Span, OciJson.Default.ImageConfig);
        foreach (var port in (config?.ExposedPorts ?? []).Concat(exposed).SelectMany(FlagValues.Ports))
            if (!spec.Ports.Any(p => p.Target == port.Target && p.Protocol == port.Protocol))
                spec.Ports.Add(port);
    }
}

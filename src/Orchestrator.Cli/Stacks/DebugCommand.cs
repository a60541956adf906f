using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc debug</c>.</summary>
internal static class DebugCommand
{
    public static Command Create(Shell shell)
    {
        var words = new Argument<string[]>("SERVICE [COMMAND]")
        {
            Description = "a service, or a replica such as web.2; then a command [sh]",
            Arity = ArgumentArity.OneOrMore, CaptureRemainingTokens = true,
        };
        var image = Flag.Text("--image", "IMAGE", $"the image with the tools [{DebugSpecs.ToolImage}]");
        var copy = Flag.Switch("--copy", "start a copy of the service without its command, even if a replica runs");
        var noTty = Flag.Switch("--no-tty", "allocate no terminal", "-T");
        var command = new Command("debug", "Open a shell with tools beside a replica") { words, image, copy, noTty };
        HiddenFlags.Accept(command, "--interactive -i", "--tty -t");
        return shell.On(command, async (session, parse, stop) =>
        {
            var all = parse.GetRequiredValue(words);
            if (all is [_, ['-', _, ..] and not "--" and var flag, ..])
                throw new RefusedException($"write {flag} before the name of the service", ExitCode.Usage);
            var asked = new DebugShell
            {
                Image = parse.GetValue(image) ?? "", Copies = parse.GetValue(copy),
                Command = { all.Skip(all is [_, "--", ..] ? 2 : 1) },
                Tty = !parse.GetValue(noTty) && session.Streams.IsPersonal,
            };
            return await RunAsync(session, await ServiceNames.CompleteAsync(session, all[0], stop), asked, stop);
        });
    }

    private static async Task<int> RunAsync(Session session, string name, DebugShell asked, CancellationToken stop)
    {
        var request = new StartRunRequest { Service = name, Debug = asked, RequestId = Session.NewRequestId() };
        var answer = await session.Api.StartRunAsync(request, cancellationToken: stop);
        session.Warn(answer.Warnings);
        var isCopy = answer.JoinedReplica.Length == 0;
        session.Note(!isCopy ? $"this shell is beside {answer.JoinedReplica}, whose files are in /proc/1/root"
            : $"{(asked.Copies ? "" : "no replica runs steadily, so ")}this is a copy of {name} without its command; "
                + "it has the real volumes and secrets");
        using var follow = new RunFollow(session, answer.Run, removes: false)
        {
            Streams = new ExecStart { Attach = true, Debugs = true, Interactive = true, Tty = asked.Tty },
        };
        var exitCode = await follow.RunAsync();
        if (follow.HasRun || !isCopy || asked.Image.Length > 0 || exitCode == ExitCode.Interrupted)
            return exitCode;
        session.Note($"the image of {name} cannot run this command, so the copy gets the image {DebugSpecs.ToolImage}");
        (asked.Image, asked.Copies) = (DebugSpecs.ToolImage, true);
        return await RunAsync(session, name, asked, stop);
    }
}

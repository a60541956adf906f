using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc commit`, which creates an image from the files of a container.</summary>
internal static class CommitCommand
{
    public static Command Create(Shell shell)
    {
        var container = ContainerCommands.Name();
        var reference = new Argument<string?>("REPOSITORY[:TAG]")
        {
            Description = "name of the image",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var message = Flag.Text("--message", "TEXT", "comment in the image's history", "-m");
        var author = Flag.Text("--author", "NAME", "author of the image, such as \"Ann <ann@example.org>\"", "-a");
        var changes = Flag.Many(
            "--change", "INSTRUCTION", "change a setting of the image by an instruction of a Dockerfile: 'CMD nginx'",
            "-c");
        var pause = new Option<bool>("--pause", "-p")
        {
            Description = "pause the container meanwhile [true]",
            DefaultValueFactory = _ => true,
        };
        return shell.On(
            new Command("commit", "Create an image from a container's changes")
            { container, reference, message, author, changes, pause },
            async (session, parse, cancellation) =>
            {
                var request = new CommitRequest
                {
                    Container = parse.GetRequiredValue(container),
                    Reference = parse.GetValue(reference) ?? "",
                    Message = parse.GetValue(message) ?? "",
                    Author = parse.GetValue(author) ?? "",
                    Changes = { parse.GetValue(changes) ?? [] },
                    Pause = parse.GetValue(pause),
                };
                var image = await session.Images.CommitAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine(image.Digest);
                return ExitCode.Done;
            });
    }
}

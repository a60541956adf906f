using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Registries;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc import`, which creates an image of this machine from a tar of a root file system.</summary>
internal static class ImportCommand
{
    public static Command Create(Shell shell)
    {
        var tar = new Argument<string>("ROOTFS")
        {
            Description = "tar archive of a root file system: plain, gzip or zstd; or - for standard input",
        };
        var name = new Argument<string?>("REPOSITORY[:TAG]")
        {
            Description = "name of the image",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var message = Flag.Text("--message", "TEXT", "comment in the image's history", "-m");
        var changes = Flag.Many(
            "--change", "INSTRUCTION", "change a setting of the image by an instruction of a Dockerfile: 'CMD nginx'",
            "-c");
        var platform = Flag.Platform("platform of the files [this machine's]");
        return shell.On(
            new Command("import", "Create an image of this machine from a root file system")
            { tar, name, message, changes, platform },
            (session, parse, cancellation) =>
            {
                var options = new ImportOptions
                {
                    Changes = parse.GetValue(changes) ?? [],
                    Message = parse.GetValue(message),
                    Platform = parse.GetValue(platform) is { } text ? ParsePlatform(text) : Platform.Current,
                };
                return ImportAsync(
                    session, parse.GetRequiredValue(tar), Name(parse.GetValue(name)), options, cancellation);
            });
    }

    private static async Task<int> ImportAsync(
        Session session, string tar, ImageReference? name, ImportOptions options, CancellationToken cancellation)
    {
        var directory = Directory.CreateTempSubdirectory("orc-import-");
        try
        {
            var archive = Path.Combine(directory.FullName, "image.tar");
            var path = tar == "-" ? await ReceiveAsync(session, directory, cancellation) : ImageCommands.Existing(tar);
            await ImagePublisher.ImportToArchiveAsync([path], archive, name, options, null, cancellation);
            await using var made = File.OpenRead(archive);
            foreach (var image in await LocalImageFlow.LoadAsync(session, made, cancellation))
                session.Out.WriteLine(image.Digest);
            return ExitCode.Done;
        }
        catch (Exception e) when (e is InvalidDataException or FormatException)
        {
            throw new RefusedException(e.Message, ExitCode.Usage);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    // The import reads the tar twice, which is impossible with standard input.
    private static async Task<string> ReceiveAsync(
        Session session, DirectoryInfo directory, CancellationToken cancellation)
    {
        var path = Path.Combine(directory.FullName, "input.tar");
        await using var file = File.Create(path);
        await session.Streams.In.CopyToAsync(file, cancellation);
        return path;
    }

    private static ImageReference? Name(string? text) => text is null ? null
        : ImageReference.TryParse(text, out var name, out var error) ? name
        : throw new RefusedException(error, ExitCode.Usage);

    private static Platform ParsePlatform(string text)
    {
        try
        {
            return Platform.Parse(text);
        }
        catch (FormatException e)
        {
            throw new RefusedException($"--platform {e.Message}", ExitCode.Usage);
        }
    }
}

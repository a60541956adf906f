using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc save` and `orc export`, which write images and containers of this machine as
/// tars.</summary>
internal static class ArchiveCommands
{
    public static Command Save(Shell shell)
    {
        var names = new Argument<string[]>("IMAGE")
        {
            Description = "names or digests; the archive has the names that are given here",
            Arity = ArgumentArity.OneOrMore,
        };
        var file = OutputFile();
        var platform = Flag.Platform("fail if an image is for another platform");
        return shell.On(
            new Command("save", "Save images as an archive, for `orc load` or `docker load`") { names, platform, file },
            async (session, parse, cancellation) =>
            {
                var request = new SaveImagesRequest
                {
                    Names = { parse.GetRequiredValue(names) }, Platform = parse.GetValue(platform) ?? "",
                };
                var target = TargetOf(session, parse.GetValue(file));
                using var call = session.Images.Save(request, cancellationToken: cancellation);
                return await ReceiveAsync(session, call.ResponseStream, target, cancellation);
            });
    }

    public static Command Export(Shell shell)
    {
        var name = ContainerCommands.Name();
        var file = OutputFile();
        return shell.On(
            new Command("export", "Save all files of a container as a tar, without its volumes") { name, file },
            async (session, parse, cancellation) =>
            {
                var request = new LocalName { Name = parse.GetRequiredValue(name) };
                var target = TargetOf(session, parse.GetValue(file));
                using var call = session.Images.Export(request, cancellationToken: cancellation);
                return await ReceiveAsync(session, call.ResponseStream, target, cancellation);
            });
    }

    private static Option<string?> OutputFile() => new("--output", "-o")
    {
        Description = "output file [standard output]",
        HelpName = "FILE",
    };

    public static string? TargetOf(Session session, string? file) => file is null or "-" && session.Streams.Terminal
        ? throw new RefusedException("refused to write a tar to the terminal; name a file with -o FILE", ExitCode.Usage)
        : file == "-" ? null : file;

    public static async Task<int> ReceiveAsync(
        Session session, IAsyncStreamReader<CopyChunk> chunks, string? path, CancellationToken cancellation)
    {
        if (path is null)
            await CopyAsync(chunks, session.Streams.RawOut, cancellation);
        else
            await ReceiveAsync(chunks, path, cancellation);
        return ExitCode.Done;
    }

    // Receives an archive in a temporary file and renames it when it is complete. So a failure does not destroy an
    // earlier archive with the same name.
    private static async Task ReceiveAsync(
        IAsyncStreamReader<CopyChunk> chunks, string path, CancellationToken cancellation)
    {
        using var file = new AtomicFile(path, AtomicFile.Usual, path + ".part");
        await CopyAsync(chunks, file.Content, cancellation);
        file.Commit();
    }

    public static async Task CopyAsync(
        IAsyncStreamReader<CopyChunk> chunks, Stream output, CancellationToken cancellation)
    {
        await foreach (var chunk in chunks.ReadAllAsync(cancellation))
            await output.WriteAsync(chunk.Data.Memory, cancellation);
    }
}

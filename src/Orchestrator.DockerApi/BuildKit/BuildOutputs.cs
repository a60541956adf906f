using System.IO.Pipelines;
using Grpc.Core;
using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Engine;
using Orchestrator.Local.UseCases;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>The outputs that a client has asked for: names of the image, a directory, or an archive.</summary>
internal sealed class BuildOutputs(JobRequest request, MachineImages images)
{
    private static readonly string[] s_imageOptions = ["name", "push", "unpack", "prefer-image-digest"];

    private readonly IReadOnlyList<TypedOptions> _all = request is { Exporters.Count: 0, OldExporter.Length: > 0 }
        ? [new TypedOptions { Type = request.OldExporter, Options = { request.OldExporterOptions } }]
        : request.Exporters;

    public IEnumerable<string> Tags => _all.Where(IsImage).SelectMany(output =>
        output.Options.GetValueOrDefault("name", "").Split(',', StringSplitOptions.RemoveEmptyEntries));

    public void Check()
    {
        if (_all.FirstOrDefault(output => !IsImage(output) && output.Type is not ("local" or "tar")) is { } other)
            throw new BuildException($"the output type={other.Type} is not supported; expected image, local or tar");
    }

    public async Task<JobResult> WriteAsync(
        Digest image, ClientSession session, BuildProgress progress, CancellationToken stop)
    {
        foreach (var name in _all.SelectMany(output => output.Options.Keys).Except(s_imageOptions))
            progress.Warn($"the option {name} of the output is not supported and has no effect");
        foreach (var (index, output) in _all.Index())
            await (output.Type switch
            {
                "local" => progress.ShowAsync("exporting to client directory", "copying files", () =>
                    WriteDirectoryAsync(image, session.WriteOutput<FilePacket>(index, stop), stop)),
                "tar" => progress.ShowAsync("exporting to client tarball", "sending tarball", () =>
                    WriteArchiveAsync(image, session.WriteOutput<Piece>(index, stop), stop)),
                // Programs search the progress for these words.
                _ => progress.ShowAsync("exporting to image", $"writing image {image}", () => Task.FromResult(0L)),
            });
        return !_all.Any(IsImage) ? new JobResult() : new JobResult
        {
            Facts =
            {
                ["containerimage.digest"] = $"{image}", ["containerimage.config.digest"] = $"{image}",
                ["image.name"] = string.Join(',', Tags),
            },
        };
    }

    private static bool IsImage(TypedOptions output) => output.Type is "moby" or "image";

    private static async Task AwaitEndAsync<T>(AsyncDuplexStreamingCall<T, T> call, CancellationToken stop)
    {
        await call.RequestStream.CompleteAsync();
        while (await call.ResponseStream.MoveNext(stop))
            continue;
    }

    private async Task<long> WriteArchiveAsync(
        Digest image, AsyncDuplexStreamingCall<Piece, Piece> call, CancellationToken stop)
    {
        await using var output = new BufferedStream(new PieceStream(call.ResponseStream, call.RequestStream, call),
            256 << 10);
        await images.ExportAsync($"{image}", output, stop);
        await output.FlushAsync(stop);
        await AwaitEndAsync(call, stop);
        return 0;
    }

    private async Task<long> WriteDirectoryAsync(
        Digest image, AsyncDuplexStreamingCall<FilePacket, FilePacket> call, CancellationToken stop)
    {
        using (call)
        {
            using var archive = await ReadFilesAsync(image, stop);
            var sent = await new DirectoryOutput(archive.Source(IgnoreRules.None), call).SendAsync(stop);
            await AwaitEndAsync(call, stop);
            return sent;
        }
    }

    private async Task<TarContext> ReadFilesAsync(Digest image, CancellationToken stop)
    {
        var pipe = new Pipe();
        var reading = Task.Run(() =>
        {
            using var input = pipe.Reader.AsStream();
            return TarContext.Read(input);
        }, CancellationToken.None);
        var writing = images.ExportAsync($"{image}", pipe.Writer.AsStream(), stop);
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await pipe.Writer.CompleteAsync(
            writing.IsCanceled ? new OperationCanceledException(stop) : writing.Exception?.InnerException);
        return await reading;
    }
}

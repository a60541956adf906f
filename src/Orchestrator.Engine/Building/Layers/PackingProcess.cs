using System.Diagnostics;
using System.Globalization;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>
/// Packs a layer in another process with low priority. A thread of the agent must not have a low priority. The garbage
/// collector waits for all threads, so on a busy machine the whole agent would stop.
/// </summary>
/// <param name="program">The path of the program orcd.</param>
/// <param name="group">The path of the <see cref="IdleGroup"/> for the process.</param>
public sealed class PackingProcess(string program, string group)
{
    /// <summary>The command of orcd that this process runs.</summary>
    public const string Command = "pack";

    /// <summary>
    /// Packs the layer. This method runs in the other process. It writes two lines: digest and size of the uncompressed
    /// tar file, and then digest and size of the compressed layer.
    /// </summary>
    /// <param name="group">The path of the <see cref="IdleGroup"/>.</param>
    /// <param name="directory">The directory with the layer's files, as overlayfs writes them.</param>
    /// <param name="path">The path of the new file with the compressed layer.</param>
    /// <param name="output">Receives the lines.</param>
    /// <exception cref="InvalidDataException">The directory contains a file that a layer cannot contain. The message
    /// names it.</exception>
    public static async Task RunAsync(string group, string directory, string path, TextWriter output)
    {
        new IdleGroup(CgroupLayout.Read(), group).JoinAsPacker();
        var packed = LayerPacking.Pack(directory, path, CancellationToken.None);
        await WriteAsync(output, packed.DiffId, packed.Bytes);
        var blob = await packed.Blob;
        await WriteAsync(output, blob.Digest, blob.Size);
    }

    /// <inheritdoc cref="LayerPacking.Pack"/>
    internal PackedLayer Pack(string directory, string path, CancellationToken cancellation)
    {
        var process = Start(directory, path);
        try
        {
            using var stop = cancellation.Register(process.Kill);
            var (diffId, bytes) = Read(process);
            // The compression can take minutes on a busy machine. So the wait for it gets its own thread, and blocks
            // none of the thread pool.
            var blob = Task.Factory.StartNew(
                () => ReadBlob(process, path), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
            return new PackedLayer(diffId, bytes, blob);
        }
        catch
        {
            process.Dispose();
            File.Delete(path);
            cancellation.ThrowIfCancellationRequested();
            throw;
        }
    }

    private static Descriptor ReadBlob(Process process, string path)
    {
        using (process)
        {
            try
            {
                var (digest, size) = Read(process);
                return OciDocuments.Layer(LayerCompression.Gzip, digest, size);
            }
            catch
            {
                File.Delete(path);
                throw;
            }
        }
    }

    private static (Digest Digest, long Size) Read(Process process)
    {
        if (process.StandardOutput.ReadLine()?.Split(' ') is [var digest, var size])
            return (Digest.Parse(digest), long.Parse(size, CultureInfo.InvariantCulture));
        var error = process.StandardError.ReadToEnd().Trim();
        throw new InvalidDataException(
            error.Length > 0 ? error : "the process that compresses the layer has ended without a result");
    }

    private static Task WriteAsync(TextWriter output, Digest digest, long size) =>
        output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{digest} {size}"));

    private Process Start(string directory, string path) => new OutsideProgram(program, Command, group, directory, path)
    {
        Pipes = ProgramPipes.Output | ProgramPipes.Errors,
    }.Start();
}

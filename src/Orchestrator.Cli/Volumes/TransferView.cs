using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Volumes;

/// <summary>Shows the progress while a volume is moved, saved or restored. On a terminal it redraws one line. Otherwise
/// it prints a message for each step.</summary>
internal sealed class TransferView(Session session, string volume)
{
    private string _step = "";

    public async Task ShowAsync(IAsyncStreamReader<VolumeProgress> progress, CancellationToken cancellation)
    {
        VolumeProgress? last = null;
        try
        {
            await foreach (var now in progress.ReadAllAsync(cancellation))
                Show(last = now);
        }
        finally
        {
            if (session.Streams.Terminal && last is not null)
                session.Error.Write("\r\u001b[2K");
        }
        if (last?.Sum is not { } sum)
            throw new RefusedException($"{volume}: the connection ended before the server reported the result; "
                + "`orc volume ls` shows where the volume is");
        // The sum is empty if the volume continues from a snapshot, because the agent then copies no files.
        session.Out.WriteLine($"{volume} {Text.OneLine(last.Step)}{(sum.Equals(new()) ? "" : $": {Words(sum)}")}");
        if (last.Left.Length > 0)
            session.Warn([last.Left]);
    }

    /// <summary>Returns text such as "1204 files, 3.1 MiB".</summary>
    public static string Words(VolumeSum sum) => string.Create(CultureInfo.InvariantCulture, $"{sum.Files} {(sum.Files == 1 ? "file" : "files")}, {Amount.Bytes(sum.Bytes)}");

    private void Show(VolumeProgress now)
    {
        if (now.Sum is not null)
            return;
        var amount = now.Bytes == 0 ? "" : $": {Amount.Bytes(now.Bytes)}{(now.SizeBytes > 0 ? $" of {Amount.Bytes(now.SizeBytes)}" : "")}";
        if (session.Streams.Terminal)
            session.Error.Write($"\r\u001b[2K{volume} {Text.OneLine(now.Step)}{amount}");
        else if (now.Step != _step)
            session.Error.WriteLine($"{volume} {Text.OneLine(now.Step)}");
        _step = now.Step;
    }
}

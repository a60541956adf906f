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
                if (now.Warning.Length > 0)
                    session.Warn([now.Warning]);
                else
                    Show(last = now);
        }
        finally
        {
            ClearLine();
        }
        if (last?.Sum is null)
            throw new RefusedException($"{volume}: the connection ended before the server reported the result; "
                + "`orc volume ls` shows where the volume is");
        ShowEnd(last, session.Out);
    }

    /// <summary>Shows a message of a call that transfers several things.</summary>
    public void ShowOne(VolumeProgress now)
    {
        Show(now);
        if (now.Sum is null)
            return;
        ClearLine();
        ShowEnd(now, session.Json ? session.Error : session.Out);
    }

    /// <summary>Returns the view for the next thing of such a call.</summary>
    public TransferView Next(string subject)
    {
        ClearLine();
        return new TransferView(session, subject);
    }

    /// <summary>Returns text such as "1204 files, 3.1 MiB".</summary>
    public static string Words(VolumeSum sum) => string.Create(CultureInfo.InvariantCulture, $"{sum.Files} {(sum.Files == 1 ? "file" : "files")}, {Amount.Bytes(sum.Bytes)}");

    private void ClearLine()
    {
        if (session.Streams.Terminal && _step.Length > 0)
            session.Error.Write("\r\u001b[2K");
    }

    // The sum is empty if the volume continues from a snapshot, because the agent then copies no files.
    private void ShowEnd(VolumeProgress last, TextWriter output)
    {
        output.WriteLine($"{volume} {Text.OneLine(last.Step)}{(last.Sum.Equals(new()) ? "" : $": {Words(last.Sum)}")}");
        if (last.Left.Length > 0)
            session.Warn([last.Left]);
    }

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

using System.Text.RegularExpressions;
using Orchestrator.Engine.Logs;

namespace Orchestrator.Agent.History;

/// <summary>A log file, or a compressed segment of one with the times of its records.</summary>
internal sealed partial record LogPart(FileInfo File, long Rotation, long Offset, long FirstNs, long LastNs)
{
    public bool IsSegment => Offset >= 0;

    public static LogPart? Of(FileInfo file)
    {
        var name = Name().Match(file.Name);
        long Number(int group, long otherwise) =>
            long.TryParse(name.Groups[group].ValueSpan, out var n) ? n : otherwise;
        var lastNs = Number(4, 0) is > 0 and var known ? known : long.MaxValue;
        return name.Success ? new(file, Number(1, 0), Number(2, -1), Number(3, 0), lastNs) : null;
    }

    public string PathOfSegment(long offset, LogBlock block) =>
        $"{File.FullName}_{offset}_{block.FirstNs}_{block.LastNs}.zst";

    public Microsoft.Win32.SafeHandles.SafeFileHandle Open() =>
        System.IO.File.OpenHandle(File.FullName, share: FileShare.ReadWrite | FileShare.Delete);

    [GeneratedRegex(@"^log(?:\.([0-9]+))?(?:_([0-9]+)_([0-9]+)_([0-9]+)\.zst)?$")]
    private static partial Regex Name();
}

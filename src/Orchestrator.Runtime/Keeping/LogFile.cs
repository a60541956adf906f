using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// A container's log on disk. The file is rotated by size: FILE becomes FILE.1, then FILE.2, and so on.
/// <paramref name="maxFiles"/> is the number of files, FILE included. With a negative number, nothing is written.
/// Only the log writer's thread may use this.
/// </summary>
public sealed class LogFile(string path, long maxBytes, int maxFiles) : IDisposable
{
    /// <summary>The file's permissions, 0640 in octal.</summary>
    internal const uint Mode = 0x1A0;
    private SafeFileHandle? _file;
    private long _size;

    public string Path => path;

    public long BytesMax => maxBytes;

    public int FilesMax => maxFiles;

    /// <summary>
    /// Writes whole records, and rotates the file between two records. If the disk is full, records are lost, but the
    /// container continues to run.
    /// </summary>
    public void Write(ReadOnlySpan<byte> records)
    {
        try
        {
            while (records.Length > 0 && maxFiles >= 0)
            {
                _file ??= Open();
                var fitting = Fitting(records);
                if (fitting == 0)
                {
                    Rotate();
                    continue;
                }
                FileDescriptors.Write(_file.Number(), records[..fitting]);
                _size += fitting;
                records = records[fitting..];
            }
        }
        catch (LinuxException)
        {
            // These records are lost, for example because the disk is full. The next call tries to write again.
        }
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>
    /// Returns how many bytes of whole records still fit into the file. An empty file accepts at least one record.
    /// </summary>
    private int Fitting(ReadOnlySpan<byte> records)
    {
        if (_size + records.Length <= maxBytes)
            return records.Length;
        var room = (int)Math.Clamp(maxBytes - _size, 0, records.Length);
        var fitting = records[..room].LastIndexOf((byte)'\n') + 1;
        return fitting > 0 || _size > 0 ? fitting : records.IndexOf((byte)'\n') + 1;
    }

    private SafeFileHandle Open()
    {
        var file = FileSystem.Open(path, OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Append, Mode);
        _size = (long)FileSystem.Status(file).Size;
        return file;
    }

    private void Rotate()
    {
        _file?.Dispose();
        _file = null;
        if (maxFiles <= 1)
            FileSystem.Remove(path);
        for (var i = maxFiles - 1; i > 0; i--)
        {
            var from = i == 1 ? path : $"{path}.{i - 1}";
            if (FileSystem.Status(from) is not null)
                FileSystem.Rename(from, $"{path}.{i}");
        }
    }
}

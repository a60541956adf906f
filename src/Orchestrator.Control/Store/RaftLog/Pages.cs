using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>A long range of bytes in numbered files of one size. A change is on the disk when its call returns.
/// </summary>
internal sealed class Pages(string directory, int pageSize) : IDisposable
{
    private const uint OwnerOnly = 0x180;

    private (long Number, SafeFileHandle? File) _reading, _writing;

    public string PathAt(long address) => PathOf(address / pageSize);

    /// <summary>Returns false if a file is missing or too short.</summary>
    public bool TryRead(long address, Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var length = LengthInPage(address, bytes.Length);
            if (OpenForReading(address / pageSize) is not { } file
                || RandomAccess.Read(file, bytes[..length], address % pageSize) != length)
                return false;
            bytes = bytes[length..];
            address += length;
        }
        return true;
    }

    public void Write(long address, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var length = LengthInPage(address, bytes.Length);
            RandomAccess.Write(OpenForWriting(address / pageSize), bytes[..length], address % pageSize);
            bytes = bytes[length..];
            address += length;
        }
    }

    public void EraseFrom(long address)
    {
        Delete(number => number * pageSize >= address);
        if (address % pageSize == 0)
            return;
        var file = OpenForWriting(address / pageSize);
        RandomAccess.SetLength(file, address % pageSize);
        RandomAccess.SetLength(file, pageSize);
        DurableFile.Flush(file, PathAt(address));
    }

    /// <summary>Deletes the files that end before this address.</summary>
    public void DeleteBefore(long address) => Delete(number => number < address / pageSize);

    public void Dispose() => Close();

    private void Close()
    {
        _reading.File?.Dispose();
        _writing.File?.Dispose();
        (_reading, _writing) = (default, default);
    }

    private void Delete(Func<long, bool> isUnwanted)
    {
        Close();
        foreach (var path in Directory.GetFiles(directory))
            if (long.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var page) && isUnwanted(page))
                File.Delete(path);
        DurableFile.FlushDirectory(directory);
    }

    private int LengthInPage(long address, int wanted) => (int)Math.Min(wanted, pageSize - (address % pageSize));

    private string PathOf(long number) => Path.Combine(directory, number.ToString(CultureInfo.InvariantCulture));

    private SafeFileHandle? OpenForReading(long number)
    {
        if (_reading.Number == number && _reading.File is { IsClosed: false })
            return _reading.File;
        _reading.File?.Dispose();
        _reading = (number, File.Exists(PathOf(number)) ? File.OpenHandle(PathOf(number)) : null);
        return _reading.File;
    }

    private SafeFileHandle OpenForWriting(long number)
    {
        if (_writing.Number == number && _writing.File is { IsClosed: false })
            return _writing.File;
        _writing.File?.Dispose();
        const OpenFlags flags = OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.DataSync;
        var file = FileSystem.Open(PathOf(number), flags, OwnerOnly);
        try
        {
            // A write that makes the file longer would also have to flush the journal of the file system.
            RandomAccess.SetLength(file, pageSize);
            DurableFile.FlushDirectory(directory);
        }
        catch
        {
            file.Dispose();
            throw;
        }
        _writing = (number, file);
        return file;
    }
}

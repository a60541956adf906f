using System.Buffers;
using System.Text;
using Orchestrator.Model;

namespace Orchestrator.Compose;

/// <summary>Reads a whole file up to the largest size that a compose file may have.</summary>
internal static class SourceFile
{
    public const int MaxBytes = 1 << 20;

    // Editors mark the encoding of a file by its first bytes. UTF-16 is accepted, too, because PowerShell writes it.
    private static readonly Encoding[] s_marked =
    [
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Returns the text of the file, or the reason why it cannot be read. Both are null if the file does not
    /// exist.</summary>
    public static (string? Text, string? Error) Read(Func<string, Stream?> open, string path)
    {
        try
        {
            using var stream = open(path);
            return stream is null ? (null, null) : Read(stream);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, $"cannot be read: {e.Message}");
        }
    }

    private static (string? Text, string? Error) Read(Stream stream)
    {
        if (stream.CanSeek && stream.Length > MaxBytes)
            return (null, TooLarge(Amount.Bytes(stream.Length)));
        // A project can name a small file many thousand times.
        var buffer = ArrayPool<byte>.Shared.Rent(MaxBytes + 1);
        var length = stream.ReadAtLeast(buffer.AsSpan(0, MaxBytes + 1), MaxBytes + 1, throwOnEndOfStream: false);
        var result = length > MaxBytes ? (null, TooLarge($"more than {Amount.Bytes(MaxBytes)}"))
            : Decode(buffer.AsSpan(0, length));
        buffer.AsSpan(0, length).Clear();
        ArrayPool<byte>.Shared.Return(buffer);
        return result;
    }

    private static (string? Text, string? Error) Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            foreach (var encoding in s_marked)
                if (bytes.StartsWith(encoding.Preamble))
                    return (encoding.GetString(bytes[encoding.Preamble.Length..]), null);
            return (s_marked[0].GetString(bytes), null);
        }
        catch (DecoderFallbackException)
        {
            return (null, "is not UTF-8 text");
        }
    }

    private static string TooLarge(string size) => $"is too large: {size}; at most {Amount.Bytes(MaxBytes)} are accepted";
}

using System.Text;

namespace Orchestrator.Engine.Building.Running;

/// <summary>Replaces the secrets in an output stream of a step, because that output often ends in CI logs.</summary>
internal sealed class SecretMask
{
    private readonly byte[][] _secrets;
    private byte[] _held = [];

    public SecretMask(IEnumerable<ReadOnlyMemory<byte>> secrets) => _secrets =
    [
        // Shells remove the last line break of a file, so the white space around a secret is ignored.
        .. secrets.Select(s => s[Ascii.Trim(s.Span)].ToArray()).Where(s => s.Length > 0)
            // A secret may begin with a shorter one, so the longest is tried first.
            .OrderByDescending(s => s.Length),
    ];

    /// <summary>Returns the output that may be shown now. Bytes that may begin a secret are held back.</summary>
    public byte[] Add(ReadOnlySpan<byte> output) =>
        _secrets.Length == 0 ? output.ToArray() : Mask([.. _held, .. output], hasEnded: false);

    /// <summary>Returns the output that was still held back when the stream ended.</summary>
    public byte[] Finish() => Mask(_held, hasEnded: true);

    private byte[] Mask(ReadOnlySpan<byte> rest, bool hasEnded)
    {
        var shown = new List<byte>(rest.Length);
        while (!rest.IsEmpty && (hasEnded || !IsIncompleteSecret(rest)))
        {
            var length = MeasureLeadingSecret(rest);
            shown.AddRange(length > 0 ? "***"u8 : rest[..1]);
            rest = rest[Math.Max(length, 1)..];
        }
        _held = rest.ToArray();
        return [.. shown];
    }

    private bool IsIncompleteSecret(ReadOnlySpan<byte> output)
    {
        foreach (var secret in _secrets)
            if (secret.Length > output.Length && secret.AsSpan().StartsWith(output))
                return true;
        return false;
    }

    private int MeasureLeadingSecret(ReadOnlySpan<byte> output)
    {
        foreach (var secret in _secrets)
            if (output.StartsWith(secret))
                return secret.Length;
        return 0;
    }
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>Makes the key of a step from its meaning and the digests of its inputs. Each value has its length before
/// it, so that different lists of values give different keys.</summary>
internal sealed class StepKey : IDisposable
{
    // Increase this number when steps begin to create different files from the same inputs. Results of earlier versions
    // are then no longer used.
    public const string Version = "2";

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public StepKey(string kind) => Add(Version).Add(kind);

    public StepKey Add(ReadOnlySpan<byte> value)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, value.Length);
        _hash.AppendData(length);
        _hash.AppendData(value);
        return this;
    }

    public StepKey Add(string value) => Add(Encoding.UTF8.GetBytes(value));

    public StepKey Add(long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        return Add(bytes);
    }

    public StepKey Add(IReadOnlyCollection<string> values)
    {
        Add(values.Count);
        foreach (var value in values)
            Add(value);
        return this;
    }

    /// <summary>Returns the key. Nothing can be added after this.</summary>
    public Digest Finish()
    {
        using (this)
            return Digest.FromHash(_hash.GetHashAndReset());
    }

    public void Dispose() => _hash.Dispose();
}

using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Orchestrator.Backups;

/// <summary>Encrypts the parts of one backup file with a key that is derived from a password.</summary>
internal sealed class EncryptionKey : IDisposable
{
    public const int PartBytes = 64 << 10, SaltBytes = 16, TagBytes = 16;

    // AES-GCM must never use a nonce twice with one key. Each file has its own key, because its salt is random. So the
    // number of a part can be its nonce.
    private const int NonceBytes = 12, KeyBytes = 32, Iterations = 600_000;

    private readonly AesGcm _aes;

    public EncryptionKey(string password, ReadOnlySpan<byte> salt)
    {
        var key = Rfc2898DeriveBytes.Pbkdf2(password, salt, Iterations, HashAlgorithmName.SHA512, KeyBytes);
        _aes = new AesGcm(key, TagBytes);
        CryptographicOperations.ZeroMemory(key);
    }

    /// <summary>Writes the beginning of a file, which is its magic and a new salt. Returns the file's key.</summary>
    public static EncryptionKey WriteStart(Stream output, ReadOnlySpan<byte> magic, string password)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        output.Write(magic);
        output.Write(salt);
        return new(password, salt);
    }

    /// <summary>Reads the beginning of a file, and returns its key. Returns null if it has another magic.</summary>
    public static EncryptionKey? ReadStart(Stream input, ReadOnlySpan<byte> magic, string password)
    {
        var start = new byte[magic.Length + SaltBytes];
        return input.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) == start.Length
            && start.AsSpan().StartsWith(magic) ? new(password, start.AsSpan(magic.Length)) : null;
    }

    /// <summary>Returns the encrypted part, followed by its authentication tag.</summary>
    public byte[] Encrypt(ReadOnlySpan<byte> part, long number, bool isLast)
    {
        var result = new byte[part.Length + TagBytes];
        _aes.Encrypt(Nonce(number, isLast), part, result.AsSpan(0, part.Length), result.AsSpan(part.Length));
        return result;
    }

    /// <summary>Returns the decrypted part, or null if the password is wrong or the part was changed.</summary>
    public byte[]? Decrypt(ReadOnlySpan<byte> part, long number, bool isLast)
    {
        var result = new byte[part.Length - TagBytes];
        try
        {
            _aes.Decrypt(Nonce(number, isLast), part[..^TagBytes], part[^TagBytes..], result);
            return result;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    public void Dispose() => _aes.Dispose();

    private static byte[] Nonce(long number, bool isLast)
    {
        var nonce = new byte[NonceBytes];
        BinaryPrimitives.WriteInt64LittleEndian(nonce, number);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
        return nonce;
    }
}

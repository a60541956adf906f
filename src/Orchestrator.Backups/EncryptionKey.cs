using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Orchestrator.Backups;

/// <summary>Encrypts the parts of one backup file with a key that is derived from a password.</summary>
internal sealed class EncryptionKey : IDisposable
{
    public const int PartBytes = 64 << 10, SaltBytes = PasswordKeys.SaltBytes, FileSaltBytes = 32, TagBytes = 16;

    // AES-GCM must never use a nonce twice with one key. Each file has its own key, because it has a random salt. So
    // the number of a part can be its nonce.
    private const int NonceBytes = 12;

    private readonly AesGcm _aes;

    public EncryptionKey(string password, ReadOnlySpan<byte> salt) : this(PasswordKeys.Derive(password, salt))
    {
    }

    private EncryptionKey(byte[] key)
    {
        _aes = new AesGcm(key, TagBytes);
        CryptographicOperations.ZeroMemory(key);
    }

    /// <summary>Writes a new salt, and returns the key that the password gives with it.</summary>
    public static EncryptionKey WriteSalt(Stream output, string password)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        output.Write(salt);
        return new EncryptionKey(password, salt);
    }

    /// <summary>Writes the salt of the password, which many files share, and a new one for this file. Only the first
    /// file pays for the slow derivation.</summary>
    public static EncryptionKey WriteTwoSalts(Stream output, string password)
    {
        var (salt, key) = PasswordKeys.Shared.ForWriting(password);
        var fileSalt = RandomNumberGenerator.GetBytes(FileSaltBytes);
        output.Write(salt);
        output.Write(fileSalt);
        return OfFile(key, fileSalt);
    }

    /// <exception cref="InvalidDataException">The file ends too early.</exception>
    public static EncryptionKey ReadSalt(Stream input, string password) =>
        new EncryptionKey(password, Read(input, SaltBytes));

    /// <exception cref="InvalidDataException">The file ends too early.</exception>
    public static EncryptionKey ReadTwoSalts(Stream input, string password)
    {
        var (salt, fileSalt) = (Read(input, SaltBytes), Read(input, FileSaltBytes));
        return OfFile(PasswordKeys.Shared.ForReading(password, salt), fileSalt);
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

    private static EncryptionKey OfFile(byte[] key, byte[] fileSalt) => new EncryptionKey(HKDF.DeriveKey(
        HashAlgorithmName.SHA512, key, PasswordKeys.KeyBytes, fileSalt, "orchestrator backup file"u8.ToArray()));

    private static byte[] Read(Stream input, int count)
    {
        var bytes = new byte[count];
        return input.ReadAtLeast(bytes, count, throwOnEndOfStream: false) == count ? bytes
            : throw new InvalidDataException("the backup is damaged: its end is missing");
    }

    private static byte[] Nonce(long number, bool isLast)
    {
        var nonce = new byte[NonceBytes];
        BinaryPrimitives.WriteInt64LittleEndian(nonce, number);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
        return nonce;
    }
}

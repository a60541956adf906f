using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Backups;

/// <summary>Derives keys from passwords. That is slow on purpose, so it remembers the last ones.</summary>
internal sealed class PasswordKeys(int capacity)
{
    public const int SaltBytes = 16, KeyBytes = 32;

    private const int Iterations = 600_000;

    // The passwords themselves do not stay in memory.
    private readonly byte[] _nameKey = RandomNumberGenerator.GetBytes(KeyBytes);
    private readonly List<Entry> _entries = [];
    private readonly Lock _lock = new Lock();

    /// <summary>The keys of this process. There is room for a password of each schedule that a cluster can have.
    /// </summary>
    public static PasswordKeys Shared { get; } = new PasswordKeys(1024);

    public static byte[] Derive(string password, ReadOnlySpan<byte> salt) =>
        Rfc2898DeriveBytes.Pbkdf2(password, salt, Iterations, HashAlgorithmName.SHA512, KeyBytes);

    /// <summary>Returns the salt and the key for new files. It is never a salt that has come from a file, because
    /// whoever made that file could have prepared guesses for it.</summary>
    public (byte[] Salt, byte[] Key) ForWriting(string password)
    {
        var entry = FindOrAdd(password, null);
        return (entry.Salt, entry.Key.Value);
    }

    public byte[] ForReading(string password, byte[] salt) => FindOrAdd(password, salt).Key.Value;

    // The derivation runs outside the lock, so that other passwords do not wait for it.
    private Entry FindOrAdd(string password, byte[]? salt)
    {
        var name = Convert.ToHexString(HMACSHA256.HashData(_nameKey, Encoding.UTF8.GetBytes(password)));
        lock (_lock)
        {
            var entry = _entries.Find(each => each.Name == name
                && (salt is null ? each.IsOwn : each.Salt.AsSpan().SequenceEqual(salt))) ?? Begin(name, password, salt);
            _entries.Remove(entry);
            _entries.Add(entry);
            if (_entries.Count > capacity)
                _entries.RemoveAt(0);
            return entry;
        }
    }

    private static Entry Begin(string name, string password, byte[]? salt)
    {
        var used = salt ?? RandomNumberGenerator.GetBytes(SaltBytes);
        return new Entry(name, used, IsOwn: salt is null, new Lazy<byte[]>(() => Derive(password, used)));
    }

    private sealed record Entry(string Name, byte[] Salt, bool IsOwn, Lazy<byte[]> Key);
}

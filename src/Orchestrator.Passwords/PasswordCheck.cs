using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Passwords;

/// <summary>Finds the user of a request by name and password. It never blocks the calling thread.</summary>
public sealed class PasswordCheck
{
    private const int HeaderMax = 1024, WaitingMax = 1000;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    // This limits the checks at the same time, so that many wrong passwords cannot use all processors.
    private static readonly SemaphoreSlim s_checks = new(Math.Max(1, Environment.ProcessorCount / 2));

    private static readonly byte[] s_key = RandomNumberGenerator.GetBytes(32);

    [ThreadStatic]
    private static IncrementalHash? t_keyed;

    // Clients send the password with each request, and bcrypt is slow on purpose. So accepted passwords are remembered
    // as keyed hashes, which are fast to check. The key of an entry is the hash in the file.
    private readonly ConcurrentDictionary<string, byte[]> _known = new(StringComparer.Ordinal);
    private int _waiting;

    /// <summary>Returns the name of the user; null if the header Authorization is missing or wrong.</summary>
    /// <exception cref="TimeoutException">There are too many attempts at once.</exception>
    public async ValueTask<string?> FindUserAsync(UserTable users, string? header, CancellationToken cancellation)
    {
        if (header?.Length > HeaderMax || users.Hashes.Count == 0
            || !BasicLogin.TryParse(header, out var name, out var password))
            return null;
        if (users.Hashes.GetValueOrDefault(name) is { } hash)
            return IsKnown(password, hash) || await InTurnAsync(() => Learn(password, hash), cancellation)
                ? name : null;
        // Another user's hash is checked, so that the time does not tell which users exist.
        await InTurnAsync(() => Verify(password, users.Hashes.Values.First()), cancellation);
        return null;
    }

    private bool IsKnown(string password, string hash) =>
        _known.TryGetValue(hash, out var known) && CryptographicOperations.FixedTimeEquals(known, Keyed(password));

    private bool Learn(string password, string hash)
    {
        if (!IsKnown(password, hash) && !Verify(password, hash))
            return false;
        _known[hash] = Keyed(password);
        return true;
    }

    private async Task<bool> InTurnAsync(Func<bool> check, CancellationToken cancellation)
    {
        var isAdmitted = false;
        try
        {
            isAdmitted = Interlocked.Increment(ref _waiting) <= WaitingMax
                && await s_checks.WaitAsync(s_patience, cancellation);
            return isAdmitted ? await Task.Run(check, cancellation)
                : throw new TimeoutException("too many logins at once; try again later");
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
            if (isAdmitted)
                s_checks.Release();
        }
    }

    private static bool Verify(string password, string hash) =>
        WeakHashes.IsHash(hash) ? WeakHashes.Verify(password, hash) : BCrypt.Net.BCrypt.Verify(password, hash);

    private static byte[] Keyed(string password)
    {
        t_keyed ??= IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, s_key);
        t_keyed.AppendData(Encoding.UTF8.GetBytes(password));
        return t_keyed.GetHashAndReset();
    }
}

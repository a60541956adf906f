using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Options;
using Orchestrator.Control.Calls;

namespace Orchestrator.Control.Users;

/// <summary>Hashes passwords, one at a time, so that attempts to log in leave the other processors to Raft.</summary>
internal sealed class PasswordHashes
{
    private const int Iterations = 210_000, WaitingMost = 16;

    private readonly PasswordHasher<string> _hasher =
        new(Options.Create(new PasswordHasherOptions { IterationCount = Iterations }));
    private readonly Lock _turn = new();
    private int _waiting;

    public Task<string> HashAsync(string password) => RunAsync(() => _hasher.HashPassword("", password));

    /// <summary>An empty hash takes the same time, so that the time does not tell which users exist.</summary>
    public Task<bool> VerifyAsync(string hash, string password) => RunAsync(() =>
    {
        if (hash.Length > 0)
            return _hasher.VerifyHashedPassword("", hash, password) != PasswordVerificationResult.Failed;
        _hasher.HashPassword("", password);
        return false;
    });

    private async Task<T> RunAsync<T>(Func<T> work)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > WaitingMost)
                throw Refusals.TooMany("too many people log in at this moment; try again");
            // The threads of the pool also serve heartbeats.
            return await Task.Factory.StartNew(
                InTurn, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }

        T InTurn()
        {
            lock (_turn)
                return work();
        }
    }
}

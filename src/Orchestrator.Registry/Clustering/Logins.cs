using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;
using Orchestrator.Passwords;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Clustering;

/// <summary>Checks logins at the servers. If no server answers, logins are accepted that a server confirmed in the last
/// minute. The class is thread-safe.</summary>
internal sealed class Logins(ClusterRegistry.ClusterRegistryClient servers, TimeProvider time)
{
    private const int KnownMax = 10_000;

    // A confirmed login is valid for this time if no server answers. During this time, a removed user can still log in.
    private static readonly TimeSpan s_life = TimeSpan.FromMinutes(1);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);

    // Passwords are stored only as keyed hashes.
    private readonly ConcurrentDictionary<string, (RegistryRight Right, DateTimeOffset Expires)> _known =
        new(StringComparer.Ordinal);

    /// <param name="authorization">The header Authorization of the request.</param>
    /// <exception cref="RefusedRequestException">The login is missing or wrong, or no server answers.</exception>
    public async Task<Caller> CheckAsync(string? authorization, CancellationToken cancellation)
    {
        if (!BasicLogin.TryParse(authorization, out var name, out var password))
            throw Refuse("a user name and its password are needed");
        var login = Convert.ToHexString(HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{name}:{password}")));
        var request = new CheckRegistryUserRequest { User = new() { Name = name, Password = password } };
        try
        {
            var right = RightOf(await servers.CheckRegistryUserAsync(request, cancellationToken: cancellation));
            Remember(login, right);
            return CallerOf(name, password, right);
        }
        catch (RefusedRequestException e) when (e.Status == StatusCodes.Status401Unauthorized)
        {
            _known.TryRemove(login, out _);
            throw;
        }
        catch (RefusedRequestException e) when (e.Status == StatusCodes.Status503ServiceUnavailable
            && _known.TryGetValue(login, out var known) && known.Expires > time.GetUtcNow())
        {
            return CallerOf(name, password, known.Right);
        }
    }

    private static RegistryRight RightOf(CheckRegistryUserResponse answer) =>
        !answer.HasUsers
            ? throw Refuse("the cluster's registry has no users yet; `orc registry user add` makes the first one")
        : answer.Right is RegistryRight.Pull or RegistryRight.Push ? answer.Right
        : throw Refuse("the user is unknown, or the password is wrong or has expired");

    private void Remember(string login, RegistryRight right)
    {
        var now = time.GetUtcNow();
        if (_known.Count >= KnownMax)
            foreach (var old in _known.Where(k => k.Value.Expires <= now))
                _known.TryRemove(old);
        if (_known.Count < KnownMax)
            _known[login] = (right, now + s_life);
    }

    private static Caller CallerOf(string name, string password, RegistryRight right) =>
        new(name, password, mayPush: right == RegistryRight.Push);

    private static RefusedRequestException Refuse(string message) =>
        new(StatusCodes.Status401Unauthorized, ErrorCodes.Unauthorized, message);
}

using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>A join token for the setup of one machine. Disposing it removes it from the cluster.</summary>
public sealed class TemporaryToken(ClusterAccess.ClusterAccessClient access, CreateJoinTokenResponse made)
    : IAsyncDisposable
{
    private static readonly TimeSpan s_removal = TimeSpan.FromSeconds(3);

    public JoinToken Token =>
        JoinToken.TryParse(made.Token, out var token, out var error) ? token : throw new InvalidDataException(error);

    /// <summary>The addresses at which other machines reach the servers.</summary>
    public IReadOnlyList<string> Servers => made.Servers;

    public static async Task<TemporaryToken> CreateAsync(
        ClusterAccess.ClusterAccessClient access, CredentialKind joins, TimeSpan life, CancellationToken cancellation)
    {
        var request = new CreateJoinTokenRequest
        {
            Joins = joins, LivesMs = (long)life.TotalMilliseconds, Note = "setup of a machine",
        };
        return new(access, await access.CreateJoinTokenAsync(request, cancellationToken: cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await access.RemoveJoinTokenAsync(new() { Id = made.Record.Id }, deadline: DateTime.UtcNow + s_removal);
        }
        catch (RpcException)
        {
            // The token expires soon by itself.
        }
    }
}

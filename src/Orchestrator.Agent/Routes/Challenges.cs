using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Agent.Routes;

/// <summary>Forwards HTTP challenges to the leader. A certificate authority sends them (ACME) to check a host name for
/// which the leader has ordered a certificate. Anybody can send such requests, so only a few are forwarded at a
/// time.</summary>
internal sealed class Challenges(Dispatcher.DispatcherClient servers) : IDisposable
{
    private const int AtOnce = 8, TokenLengthMost = 200;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _turns = new(AtOnce);

    public async Task<string?> AnswerAsync(string token, CancellationToken cancellation)
    {
        if (token.Length is 0 or > TokenLengthMost || !await _turns.WaitAsync(TimeSpan.Zero, cancellation))
            return null;
        try
        {
            var request = new GetChallengeRequest { Token = token };
            var answer = await servers.GetChallengeAsync(request, deadline: DateTime.UtcNow + s_patience, cancellationToken: cancellation);
            return answer.Answer.Length > 0 ? answer.Answer : null;
        }
        catch (RpcException)
        {
            return null;
        }
        finally
        {
            _turns.Release();
        }
    }

    public void Dispose() => _turns.Dispose();
}

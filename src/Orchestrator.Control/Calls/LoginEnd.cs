using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Execution;

namespace Orchestrator.Control.Calls;

/// <summary>Cancels the handler of a call whose login has ended, and leaves the connection open for the reason.
/// </summary>
internal sealed class LoginEnd : IDisposable
{
    private readonly CancellationTokenSource _source;
    private volatile bool _isOver;

    public LoginEnd(HttpContext context)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        context.RequestAborted = _source.Token;
        context.Features.Set(this);
    }

    public bool IsOver => _isOver;

    public static RpcException Refusal => Refusals.Unauthenticated(
        "the login was revoked, has expired or has lost a right; `orc auth status` shows what holds now");

    public static LoginEnd? Of(HttpContext context) => context.Features.Get<LoginEnd>();

    public void Begin()
    {
        _isOver = true;
        _source.CancelAsync().Detach();
    }

    public void Dispose() => _source.Dispose();
}

using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Transport;

namespace Orchestrator.Web.HttpApi;

/// <summary>Passes the webhooks of forges on to the leader, which alone knows their secrets.</summary>
internal sealed class HookFront(CallInvoker server, string frontKey, TimeProvider time) : IDisposable
{
    private const int SmallBytes = 16 << 10, LargeAtOnce = 4, CallsAtOnce = 32, IdMost = 100, HeaderMost = 500;

    // GitHub waits no longer for an answer.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly GitSources.GitSourcesClient _sources = new(server);
    private readonly HookBudget _budget = new(time);
    private readonly SemaphoreSlim _large = new(LargeAtOnce), _calls = new(CallsAtOnce);

    public static bool IsHook(HttpRequest request) =>
        request.Path.Value?.StartsWith(WebhookProof.PathPrefix, StringComparison.Ordinal) == true;

    public async Task HandleAsync(HttpContext context)
    {
        var hook = ReadHead(context);
        Charge(context, 0);
        using var limit = new TimeLimit(s_patience, context.RequestAborted);
        try
        {
            await PassOnAsync(context, hook, limit.Token);
        }
        catch (OperationCanceledException) when (limit.Token.IsCancellationRequested)
        {
            throw ApiException.Invalid($"the webhook was not received within {s_patience.TotalSeconds} s", 408);
        }
        await Bridge.WriteAsync(context.Response, "{}");
    }

    public void Dispose()
    {
        _large.Dispose();
        _calls.Dispose();
    }

    private static NotifySourceRequest ReadHead(HttpContext context)
    {
        var request = context.Request;
        if (!HttpMethods.IsPost(request.Method))
        {
            context.Response.Headers.Allow = "POST";
            throw ApiException.Invalid("a webhook must be a POST", 405);
        }
        var id = request.Path.Value![WebhookProof.PathPrefix.Length..].TrimEnd('/');
        var hook = new NotifySourceRequest { Id = ShortText.Of(id, IdMost) };
        foreach (var name in WebhookProof.Headers)
            if (request.Headers[name] is [{ Length: <= HeaderMost } value])
                hook.Headers[name] = value;
        return hook;
    }

    // Only a client that knows the id of a source can take one of the few places for large bodies.
    private async Task PassOnAsync(HttpContext context, NotifySourceRequest hook, CancellationToken cancellation)
    {
        using var body = new MemoryStream();
        hook.IsTooLarge = context.Request.ContentLength > WebhookProof.BodyBytesMost;
        if (hook.IsTooLarge || await TryReadAsync(context.Request, body, SmallBytes, cancellation))
        {
            await NotifyAsync(context, hook, body, cancellation);
            return;
        }
        await CallAsync(context, new NotifySourceRequest { Id = hook.Id, OnlyChecksId = true }, cancellation);
        Charge(context, (int)(context.Request.ContentLength ?? WebhookProof.BodyBytesMost));
        await _large.WaitAsync(cancellation);
        try
        {
            hook.IsTooLarge = !await TryReadAsync(context.Request, body, WebhookProof.BodyBytesMost, cancellation);
            await NotifyAsync(context, hook, body, cancellation);
        }
        finally
        {
            _large.Release();
        }
    }

    private static async Task<bool> TryReadAsync(
        HttpRequest request, MemoryStream body, int most, CancellationToken cancellation)
    {
        var buffer = new byte[4096];
        while (await request.Body.ReadAsync(buffer, cancellation) is > 0 and var read)
        {
            body.Write(buffer, 0, read);
            if (body.Length > most)
                return false;
        }
        return true;
    }

    private async Task NotifyAsync(
        HttpContext context, NotifySourceRequest hook, MemoryStream body, CancellationToken cancellation)
    {
        if (!hook.IsTooLarge)
            hook.Body = UnsafeByteOperations.UnsafeWrap(body.GetBuffer().AsMemory(0, (int)body.Length));
        try
        {
            await CallAsync(context, hook, cancellation);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.OutOfRange)
        {
            throw ApiException.Invalid(e.Status.Detail, 413);
        }
    }

    private async Task CallAsync(HttpContext context, NotifySourceRequest hook, CancellationToken cancellation)
    {
        var headers = new Metadata { { FrontHeaders.Key, frontKey }, { FrontHeaders.Address, AddressOf(context) } };
        await _calls.WaitAsync(cancellation);
        try
        {
            // The call outlives its sender, because the server would log each message that breaks off.
            await _sources.NotifySourceAsync(hook, headers, DateTime.UtcNow + s_patience, CancellationToken.None);
        }
        finally
        {
            _calls.Release();
        }
    }

    private void Charge(HttpContext context, int bytes)
    {
        if (_budget.TryUse(FrontHeaders.ClientOf(AddressOf(context)), bytes))
            return;
        context.Response.Headers.RetryAfter = $"{HookBudget.Period.TotalSeconds}";
        throw new ApiException(429, StatusCode.ResourceExhausted, "there are too many webhooks; try again later");
    }

    private static string AddressOf(HttpContext context) => FrontHeaders.Format(context.Connection.RemoteIpAddress);
}

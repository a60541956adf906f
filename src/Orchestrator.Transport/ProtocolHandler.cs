using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Transport;

/// <summary>
/// Sends the release of this program with each gRPC call, and checks that of the other side. If that is too old, the
/// call fails with FAILED_PRECONDITION.
/// </summary>
public sealed class ProtocolHandler(HttpMessageHandler inner, string? token = null) : DelegatingHandler(inner)
{
    /// <summary>The servers of a drill send this header with each answer.</summary>
    public const string DrillHeader = "x-orc-drill";

    public Action? OnDrill { private get; init; }

    public Action<ExpiryNotice>? OnExpiry { private get; init; }

    public ReleaseProbe? Probe { private get; init; }

    private Action? OnNamedRelease { get; init; }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath;
        // The answer to a call that only reads mostly makes the probe needless, which saves a round trip.
        var onlyReads = path.Contains("/List", StringComparison.Ordinal)
            || path.Contains("/Get", StringComparison.Ordinal);
        if (!onlyReads && await ProbeAsync(path, cancellationToken) is { } early)
            return Failure(request, early);
        var response = await ExchangeAsync(request, cancellationToken);
        try
        {
            var release = ReleaseHeader.Read(
                name => response.Headers.TryGetValues(name, out var values) ? values.First() : null);
            var refusal = ReleaseWindow.IsTooOld(release) ? ReleaseWindow.RefuseCalled("the other side")
                : onlyReads ? await ProbeAsync(path, cancellationToken) : null;
            if (refusal is null)
                return response;
            response.Dispose();
            return Failure(request, refusal);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private async Task<HttpResponseMessage> ExchangeAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        if (!request.Headers.Contains(ReleaseHeader.Name))
            request.Headers.Add(ReleaseHeader.Name, ReleaseWindow.Own);
        if (token is not null)
            request.Headers.Authorization = new("Bearer", token);
        var response = await base.SendAsync(request, cancellation);
        if (response.Headers.Contains(DrillHeader))
            OnDrill?.Invoke();
        if (ExpiryNotice.In(response.Headers) is { } notice)
            OnExpiry?.Invoke(notice);
        if (response.Headers.Contains(ReleaseHeader.Name))
        {
            Probe?.Pass();
            OnNamedRelease?.Invoke();
        }
        return response;
    }

    // The handler of the probe is not disposed, because that would close the connections of this one.
    private Task<string?> ProbeAsync(string path, CancellationToken cancellation) => Probe?.IsDue(path) == true
        ? Probe.RunAsync(new ProtocolHandler(InnerHandler!, token) { OnNamedRelease = Probe.Pass }, cancellation)
        : Task.FromResult<string?>(null);

    private static HttpResponseMessage Failure(HttpRequestMessage request, string message)
    {
        var response = new HttpResponseMessage(HttpStatusCode.OK)
        {
            RequestMessage = request, Version = HttpVersion.Version20, Content = new ByteArrayContent([]),
        };
        response.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        response.Headers.Add(
            "grpc-status", ((int)StatusCode.FailedPrecondition).ToString(CultureInfo.InvariantCulture));
        response.Headers.Add("grpc-message", Uri.EscapeDataString(message));
        return response;
    }
}

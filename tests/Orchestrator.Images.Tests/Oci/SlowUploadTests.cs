using Microsoft.AspNetCore.Http;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

/// <summary>Registries may need minutes to finish an upload.</summary>
public sealed class SlowUploadTests
{
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_layer_is_sent_once_although_the_answer_is_late_or_lost(bool isLost)
    {
        await using var registry = await FaultyRegistry.StartAsync();
        var isStored = false;
        registry.Fault = async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            var isLast = HttpMethods.IsPut(context.Request.Method);
            if (isLast && !isLost)
                await Task.Delay(s_idle * 1.5);
            isStored |= isLast && isLost;
            context.Response.Headers.Location = "/v2/app/blobs/uploads/1";
            context.Response.StatusCode = isLast && isLost ? 504
                : HttpMethods.IsHead(context.Request.Method) && !isStored ? 404 : 202;
            return true;
        };
        using var client = new RegistryClient(
            new() { IdleTimeout = s_idle, RetryDelay = TimeSpan.FromMilliseconds(1) });

        await client.PushStreamAsync(
            registry.Reference("app"), (to, stop) => to.WriteAsync(new byte[9], stop).AsTask(),
            TestContext.Current.CancellationToken);

        Assert.Equal(1, registry.Count("PUT"));
    }
}

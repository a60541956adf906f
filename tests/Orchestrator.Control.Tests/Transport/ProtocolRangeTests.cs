using System.Net;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class ProtocolRangeTests
{
    [Theory]
    [InlineData("1-2", 1, 2)]
    [InlineData("3-7,3-7", 3, 7)]
    // The first release sends no header, and supports only version 1. An invalid header is treated like a missing one.
    [InlineData(null, 1, 1)]
    [InlineData("", 1, 1)]
    [InlineData("7-3", 1, 1)]
    [InlineData("2", 1, 1)]
    [InlineData("-1-2", 1, 1)]
    [InlineData("99999999999-99999999999", 1, 1)]
    public void A_header_says_which_versions_a_program_supports(string? header, int oldest, int newest) =>
        Assert.Equal(new ProtocolRange(oldest, newest), ProtocolRange.Parse(header));

    [Fact]
    public void The_program_that_must_be_upgraded_is_named()
    {
        Assert.Null(ProtocolRange.Refusal(new(1, 2), new(2, 3)));
        Assert.Null(ProtocolRange.Refusal(new(2, 3), new(1, 2)));
        var (older, newer) = (new ProtocolRange(1, 1), new ProtocolRange(2, 3));
        Assert.Contains("this program is too old", ProtocolRange.Refusal(older, newer), StringComparison.Ordinal);
        Assert.Contains("upgrade the servers first", ProtocolRange.Refusal(newer, older), StringComparison.Ordinal);
    }

    [Fact]
    public void This_release_works_with_the_first_one()
    {
        var first = ProtocolRange.Parse(null);
        Assert.Null(ProtocolRange.Refusal(ProtocolRange.Own, first));
        Assert.Null(ProtocolRange.Refusal(first, ProtocolRange.Own));
    }

    [Fact]
    public async Task A_call_to_servers_that_are_too_new_fails_with_the_reason()
    {
        using var http = new HttpMessageInvoker(new ProtocolHandler(new Server("8-9")));
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://server/");
        using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal("9", response.Headers.GetValues("grpc-status").Single());
        var message = Uri.UnescapeDataString(response.Headers.GetValues("grpc-message").Single());
        Assert.Contains("too old", message, StringComparison.Ordinal);
        Assert.Equal("1-2", request.Headers.GetValues(ProtocolRange.Header).Single());
    }

    private sealed class Server(string versions) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = new HttpResponseMessage(HttpStatusCode.OK);
            response.Headers.Add(ProtocolRange.Header, versions);
            return Task.FromResult(response);
        }
    }
}

using System.Text.Encodings.Web;
using System.Text.Json;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>The node handles requests like nginx, except for the known differences.</summary>
[Slow(Part.Peers)]
public sealed class NginxComparisonTests
{
    private static readonly JsonSerializerOptions s_readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Requests_pass_as_through_nginx_except_for_known_differences()
    {
        var replica = new NotingReplica();
        await using var node = new TestIngress();
        var service = node.Service("web", ComparedRequest.Host, node.Run(replica.ServeAsync));
        await node.SetAsync(service);
        using var nginx = new PeerServer();
        await Nginx.StartAsync(
            nginx, ComparedRequest.Host, $"{service.Networks[0].Backends[0].Address}:{service.Http[0].Port}");

        var found = new List<(string Request, string Nginx, string Node)>();
        foreach (var request in ComparedRequests.All)
        {
            replica.Present = request;
            var theirs = await SendAsync(nginx.ConnectAsync, request, replica);
            var ours = await SendAsync(() => node.ConnectAsync(), request, replica);
            if (!theirs.SequenceEqual(ours))
                found.Add((request.Name, Without(theirs, ours), Without(ours, theirs)));
        }

        var known = KnownDifferences.All.Select(d => (d.Request, d.Nginx, d.Node)).ToList();
        Assert.True(found.ToHashSet().SetEquals(known),
            $"not in {nameof(KnownDifferences)}:\n{Describe(found.Except(known))}\n"
                + $"no longer there:\n{Describe(known.Except(found))}");
    }

    [Fact]
    public void There_are_at_least_a_hundred_kinds_of_requests_and_each_difference_has_a_reason()
    {
        Assert.True(ComparedRequests.All.DistinctBy(r => (r.Text, r.Answer)).Count() >= 100);
        Assert.Distinct(ComparedRequests.All.Select(r => r.Name));
        Assert.All(KnownDifferences.All, d => Assert.NotEmpty(d.Reason));
    }

    private static async Task<List<string>> SendAsync(
        Func<Task<RawConnection>> connect, ComparedRequest request, NotingReplica replica)
    {
        using var connection = await connect();
        try
        {
            await connection.WriteAsync(request.Text);
        }
        catch (IOException)
        {
            // A refused request may be closed before the server has read it all.
        }
        var answers = await connection.ReadToAnyEndAsync(s_limit);
        var requests = replica.Take();
        return [
            .. request.IsForClientOnly ? [] : requests.SelectMany(MessageLines.OfRequest),
            .. answers is null ? ["client: no end"] : MessageLines.OfAnswers(answers, request.IsHead)];
    }

    private static string Without(List<string> lines, List<string> others)
    {
        // If the lines differ only in their order, those at other positions are returned.
        if (lines.Order(StringComparer.Ordinal).SequenceEqual(others.Order(StringComparer.Ordinal)))
            return string.Join('\n', lines.Where((l, i) => l != others[i]));
        var left = others.ToList();
        // If one side refuses the request, only the first lines are compared.
        var isRefused = lines.Concat(others).Any(IsRefusal);
        return string.Join('\n', lines.Where(l => !left.Remove(l)
            && (!isRefused || IsRefusal(l) || l.Contains("HTTP/", StringComparison.Ordinal))));
    }

    private static bool IsRefusal(string line) => line.EndsWith(" by the proxy", StringComparison.Ordinal);

    private static string Describe(IEnumerable<(string Request, string Nginx, string Node)> differences) =>
        string.Join('\n', differences.Select(d => $"{d.Request}\n  nginx {Quote(d.Nginx)}\n  node  {Quote(d.Node)}"));

    private static string Quote(string text) => JsonSerializer.Serialize(text, s_readable);
}

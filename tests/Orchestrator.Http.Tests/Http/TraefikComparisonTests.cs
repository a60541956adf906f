using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Gives Traefik and the node the same labels and requests. Each case in traefik-cases.txt has a name, labels
/// below traefik.http, and requests after "&gt;". The router r has the middleware m and the service s.</summary>
[Slow(Part.Peers)]
public sealed class TraefikComparisonTests
{
    // These headers differ without any option. Traefik adds more of them, and asks the replica for gzip by itself.
    private static readonly string[] s_ignored =
    [
        "date", "connection", "content-length", "transfer-encoding", "x-retry-in", "seen-accept-encoding",
        "seen-x-forwarded-port", "seen-x-forwarded-server", "seen-x-real-ip", "seen-content-length", "seen-te",
        "seen-user-agent",
    ];

    // The proxies word their own answers differently.
    private static readonly string[] s_ofOwnText = ["content-type", "x-content-type-options", "vary"];

    private static readonly Dictionary<string, string[]> s_cases = File
        .ReadAllText(Path.Combine(SourceTree.Root, "tests/Orchestrator.Http.Tests/Http/traefik-cases.txt"))
        .Split("\n\n").Select(text => text.Trim().Split('\n')).ToDictionary(lines => lines[0], lines => lines[1..]);

    public static TheoryData<string> Names => [.. s_cases.Keys];

    [Theory, MemberData(nameof(Names))]
    public async Task The_client_and_the_replica_see_the_same(string name)
    {
        await using var stack = await RoutedStack.StartAsync(ComposeFile(s_cases[name].Where(l => l[0] != '>')), 1);
        using var traefik = new PeerServer();
        await Traefik.StartAsync(traefik, stack);
        using HttpClient peer = stack.Node.Client(peer: traefik), node = stack.Node.Client();
        var differences = new List<string>();

        foreach (var request in s_cases[name].Where(line => line[0] == '>'))
            foreach (var version in new[] { 1, 2 })
            {
                var (theirs, ours) = (await AskAsync(peer, version, request), await AskAsync(node, version, request));
                differences.AddRange(theirs.Except(ours).Select(line => $"HTTP/{version} {request}: Traefik {line}"));
                differences.AddRange(ours.Except(theirs).Select(line => $"HTTP/{version} {request}: node {line}"));
            }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static string ComposeFile(IEnumerable<string> own)
    {
        string[] usual = ["routers.r.rule=Host(`a.test`)", "services.s.loadbalancer.server.port=9091"];
        var labels = own.Concat(usual).Concat(own.Any(l => l[0] == 'm') ? ["routers.r.middlewares=m"] : [])
            .DistinctBy(label => label.Split('=')[0]).Select(label => "traefik.http." + label.Replace("$", "$$"));
        return $"x-orc-traefik: routes\nservices:\n web:\n  image: a\n  labels: {JsonSerializer.Serialize(labels)}";
    }

    private static async Task<string[]> AskAsync(HttpClient client, int version, string text)
    {
        var parts = text[1..].Split(" | ");
        using var request = Reply.Request(version, parts[0].Replace(" /", " http://a.test/").Trim(), parts[1..]);
        if (request.Headers.TryGetValues("Body", out var size))
            request.Content = new ByteArrayContent(new byte[int.Parse(size.Single(), CultureInfo.InvariantCulture)]);
        var reply = await Reply.GetAsync(client, request);
        var isOwn = reply.Seen("target") is null;
        var headers = reply.Headers.ExceptBy([.. s_ignored, .. isOwn ? s_ofOwnText : []], header => header.Key)
            .Select(h => Regex.Replace($"{h.Key}: {h.Value}", @"(?<=cart=|retry-after: )\w+|[\w.]+:\d{4,}", "..."));
        return [$"{reply.Status}", isOwn ? "" : reply.Body, .. headers];
    }
}

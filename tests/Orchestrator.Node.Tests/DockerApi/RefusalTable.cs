using System.Formats.Tar;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Sends the requests of a table in the folder Refusals, whose README has the format.</summary>
/// <param name="isDocker">True for the real Docker Engine, to which lines with "here" do not apply.</param>
internal sealed partial class RefusalTable(HttpClient engine, bool isDocker)
{
    private JsonNode? _lastAnswer;
    private string _usualRequest = "";

    /// <summary>The tables that need no cluster, no registry, and no freezer, which can fail under load.</summary>
    public static string[] OfOneMachine { get; } = ["creating", "containers", "images", "networks"];

    /// <returns>The answers that differ from the table.</returns>
    public async Task<List<string>> FindDifferencesAsync(string name)
    {
        var file = Path.Combine(SourceTree.Root, $"tests/Orchestrator.Node.Tests/DockerApi/Refusals/{name}.txt");
        var differences = new List<string>();
        foreach (var row in Row().Matches(await File.ReadAllTextAsync(file)).Select(match => match.Groups))
        {
            var request = row["request"].Value;
            if (request.StartsWith('='))
                _usualRequest = request[2..];
            else if (await AskAsync(request) is var answer && !Regex.IsMatch(answer, PatternOf(row)))
                differences.Add($"{row[0]}  but {(isDocker ? "Docker" : "the agent")} answers {answer}");
        }
        return differences;
    }

    private string PatternOf(GroupCollection row) => row[!isDocker && row["here"].Success ? "here" : "docker"] switch
    {
        { Success: true } answer => "^" + Regex.Escape(answer.Value).Replace(@"\*", @"\S*"),
        _ => "^20[0-9] $",
    };

    private async Task<string> AskAsync(string line)
    {
        var words = Fill(line.StartsWith('+') ? _usualRequest : line).Split(' ', 3);
        var body = line.StartsWith('+') ? Change(words[2], Fill(line[2..])) : words.ElementAtOrDefault(2);
        var path = words[1].StartsWith("/v1.", StringComparison.Ordinal) ? words[1] : $"/v1.45{words[1]}";
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), path);
        request.Content = body?.Split(':', 2) is ["Dockerfile", var lines] ? Pack(lines.Replace(';', '\n'))
            : new StringContent(body ?? "", new MediaTypeHeaderValue("application/json"));
        request.Headers.Add("X-Registry-Auth", Convert.ToBase64String("{}"u8));
        using var answer = await engine.SendAsync(request, TestContext.Current.CancellationToken);
        var last = (await answer.Content.ReadAsStringAsync()).TrimEnd().Split('\n')[^1];
        var json = last is ['{' or '[', ..] ? JsonNode.Parse(last) : null;
        if (answer.IsSuccessStatusCode)
            _lastAnswer = json ?? _lastAnswer;
        var message = json is JsonObject fields ? fields["message"] ?? fields["error"] : json is null ? last : "";
        return $"{(int)answer.StatusCode} {message}".Replace('\n', ' ');
    }

    private static ByteArrayContent Pack(string dockerfile)
    {
        using var archive = new MemoryStream();
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(dockerfile));
        using (var writer = new TarWriter(archive, leaveOpen: true))
            writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, "Dockerfile") { DataStream = content });
        return new ByteArrayContent(archive.ToArray());
    }

    private string Fill(string text) => Field().Replace(text, field => field.Groups[1].Value.Split('.')
        .Aggregate(_lastAnswer!, (node, name) => (name == "0" ? node[0] : node[name])!).ToString());

    private static string Change(string usual, string changes)
    {
        var body = JsonNode.Parse(usual)!;
        foreach (var change in changes.Split(" & ").Select(text => text.Split(' ', 2)))
        {
            var path = change[0].Split('.');
            var parent = path[..^1].Aggregate(body, (node, name) => node[name] ??= new JsonObject());
            parent[path[^1]] = JsonNode.Parse(change[1]);
        }
        return body.ToJsonString();
    }

    [GeneratedRegex(@"^(?<request>[^#\n].*)\n(  (?<docker>\d.*)\n)?(  here (?<here>.*)\n)?", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"<([\w.]+)>")]
    private static partial Regex Field();
}

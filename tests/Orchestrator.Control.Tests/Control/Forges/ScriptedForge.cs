using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;

namespace Orchestrator.Tests.Control.Forges;

/// <summary>Answers about pull requests as one of the forges does. GitHub and GitLab cannot run here.</summary>
internal sealed class ScriptedForge(Forge kind)
{
    public ConcurrentDictionary<int, JsonObject> Pulls { get; } = [];

    /// <summary>The numbers that lists leave out.</summary>
    public HashSet<int> Unlisted { get; } = [];

    public ConcurrentQueue<string> Requests { get; } = [];

    public ConcurrentQueue<JsonNode> Statuses { get; } = [];

    public string MergeBase { get; set; } = new string('b', 40);

    public int Unchanged { get; private set; }

    public int PageMost { get; set; } = 100;

    /// <summary>Returns true if it has answered in place of the forge.</summary>
    public Func<HttpContext, Task<bool>> Disturb { get; set; } = _ => Task.FromResult(false);

    public JsonObject Open(int number, string commit, bool isFork = false, string target = "main") =>
        Pulls[number] = JsonNode.Parse(kind == Forge.Gitlab
            ? $$"""
                {"id": 900, "iid": {{number}}, "state": "opened", "title": "Try\u001b it", "sha": "{{commit}}",
                 "source_branch": "try", "target_branch": "{{target}}", "source_project_id": {{(isFork ? 2 : 1)}},
                 "target_project_id": 1, "diff_refs": {"base_sha": "{{new string('b', 40)}}"} }
                """
            : $$"""
                {"id": 900, "number": {{number}}, "state": "open", "title": "Try\u001b it",
                 "head": {"label": "try", "ref": "try", "sha": "{{commit}}", "repo": {"id": {{(isFork ? 2 : 1)}} } },
                 "base": {"ref": "{{target}}", "sha": "{{new string('b', 40)}}", "repo": {"id": 1} } }
                """)!.AsObject();

    public async Task AnswerAsync(HttpContext http)
    {
        Requests.Enqueue($"{http.Request.Path}{http.Request.QueryString}");
        if (await Disturb(http))
            return;
        if (http.Request.Path.Value!.Contains("/compare/"))
            await http.Response.WriteAsync($$"""{"merge_base_commit": {"sha": "{{MergeBase}}"} }""");
        else if (http.Request.Method == "POST")
            Statuses.Enqueue((await JsonNode.ParseAsync(http.Request.Body))!);
        else if (!int.TryParse(http.Request.Path.Value!.Split('/')[^1], out var number))
            await ListAsync(http);
        else if (Pulls.TryGetValue(number, out var pull))
            await http.Response.WriteAsync(pull.ToJsonString());
        else
            http.Response.StatusCode = 404;
    }

    private Task ListAsync(HttpContext http)
    {
        int Read(string name) => int.Parse(http.Request.Query[name]!, CultureInfo.InvariantCulture);
        var (page, size) = (Read("page"), Math.Min(PageMost, Read(kind == Forge.Gitea ? "limit" : "per_page")));
        var rest = Pulls.OrderByDescending(pull => pull.Key).ExceptBy(Unlisted, pull => pull.Key)
            .Where(pull => $"{pull.Value["state"]}" == http.Request.Query["state"]).Skip((page - 1) * size).ToList();
        if (rest.Count > size)
            http.Response.Headers.Link = "<https://elsewhere.invalid/>; rel=\"next\"";
        var items = rest.Take(size).Select(pull => pull.Value.DeepClone().AsObject()).ToList();
        items.ForEach(item => item.Remove("diff_refs"));
        var body = $"[{string.Join(',', items.Select(item => item.ToJsonString()))}]";
        http.Response.Headers.ETag = $"W/\"{body.GetHashCode(StringComparison.Ordinal)}\"";
        if (http.Request.Headers.IfNoneMatch != http.Response.Headers.ETag)
            return http.Response.WriteAsync(body);
        (http.Response.StatusCode, Unchanged) = (304, Unchanged + 1);
        return Task.CompletedTask;
    }
}

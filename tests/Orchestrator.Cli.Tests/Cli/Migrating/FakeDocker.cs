using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Cli;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>A Docker host with the container "db", which has a built image, a network, a volume and a directory.
/// </summary>
internal sealed class FakeDocker : HttpMessageHandler, IHostLink
{
    public const int DataBytes = 1 << 20;
    private readonly DockerScene _scene = new DockerScene();
    private readonly StepFaults _faults;

    public FakeDocker(StepFaults faults)
    {
        (_faults, Container) = (faults, _scene.AddContainer("one", "db", "data:/data", "/srv/files:/files"));
        Container["NetworkSettings"]!["Networks"] = Json.Set(["back"]);
    }

    public JsonNode Container { get; }

    /// <summary>The files that the container has written outside of its mounts, with their sizes.</summary>
    public Dictionary<string, int> Written { get; } = [];

    public bool IsRunning => (bool)Container["State"]!["Running"]!;

    public string Policy => (string)Container["HostConfig"]!["RestartPolicy"]!["Name"]!;

    public HttpMessageHandler Handler => this;

    public string FindFailure() => "";

    public string Run(string script, string input, CancellationToken cancellation)
    {
        _faults.Pass("a script", new RefusedException("ssh has ended", ExitCode.Unreachable));
        string Answer(string path) =>
            script.Contains("readlink") ? path : script.Contains("du -sb") ? $"{DataBytes}" : "";
        return string.Concat(input.Split('\n').SkipLast(1).Select(path => $"={Answer(path)}\n"));
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (path, fault) = (request.RequestUri!.AbsolutePath, new HttpRequestException("ssh has ended"));
        var body = request.Content?.ReadAsStream(cancellationToken);
        if (request.Method == HttpMethod.Post)
            return Task.FromResult(_faults.Change($"POST {path}", fault, () => Post(path, body)));
        _faults.Pass($"{request.Method} {path}", fault);
        var response = new HttpResponseMessage { Content = new StringContent(Get(path)) };
        var stat = Written.TryGetValue(Uri.UnescapeDataString(request.RequestUri.Query.Split('=')[^1]), out var size)
            ? $$"""{"mode":420,"size":{{size}}}""" : $$"""{"mode":{{1L << 31}}}""";
        response.Headers.Add("X-Docker-Container-Path-Stat", Convert.ToBase64String(Encoding.UTF8.GetBytes(stat)));
        return Task.FromResult(response);
    }

    private HttpResponseMessage Post(string path, Stream? body)
    {
        if (path.EndsWith("/stop", StringComparison.Ordinal))
            Container["State"]!["Running"] = false;
        if (path.EndsWith("/update", StringComparison.Ordinal))
            Container["HostConfig"]!.With(JsonNode.Parse(body!)!.AsObject());
        return new HttpResponseMessage(HttpStatusCode.Created);
    }

    private string Get(string path) => path.Split('/')[1..] switch
    {
        ["info"] => """{"Name":"one"}""",
        ["containers", "json"] => $"[{Container}]",
        ["containers", _, "json"] => $"{Container}",
        ["containers", _, "archive"] => IsRunning ? "early rows" : "all rows",
        ["containers", _, "changes"] =>
            $"[{string.Join(',', Written.Keys.Select(file => $$"""{"Path":"{{file}}","Kind":1}"""))}]",
        ["images", _, "json"] => $"{_scene.UsedImage}",
        ["volumes"] => """{"Volumes":[{"Name":"data","Driver":"local","Mountpoint":"/docker/data"}]}""",
        ["networks"] => """[{"Name":"back","Id":"n1","Labels":{"com.docker.compose.project":"other"}}]""",
        _ => "null",
    };
}

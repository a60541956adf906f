using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Compose.Loading;
using Orchestrator.Http;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Serves the routes of a compose file. Each replica is an <see cref="EchoReplica"/>.</summary>
internal sealed class RoutedStack : IAsyncDisposable
{
    public const string Login = "Authorization: Basic b3BzOnNlY3JldA==";
    public const string WrongLogin = "Authorization: Basic b3BzOnNlY3JleA==";

    private readonly int _version;
    private readonly HttpClient _client;
    private readonly string _pem = TestIngress.MakePem("vault.lan");

    private RoutedStack(int version, HttpSettings? settings)
    {
        (_version, Node) = (version, new TestIngress(settings: settings));
        _client = Node.Client();
    }

    public static string User { get; } = "ops:" + BCrypt.Net.BCrypt.HashPassword("secret", 4);

    public TestIngress Node { get; }

    public StackSpec Spec { get; private set; } = new();

    public Dictionary<string, ServiceEndpoint> Services { get; } = [];

    /// <summary>Serves the example of the guide that has this text.</summary>
    public static Task<RoutedStack> FromGuideAsync(string text, int version, HttpSettings? settings = null) =>
        StartAsync(
            Manual.Examples.Single(e => e.File == "docs/reference/http.md" && e.Text.Contains(text)).Text, version,
            settings);

    public static async Task<RoutedStack> StartAsync(string file, int version, HttpSettings? settings = null)
    {
        var stack = new RoutedStack(version, settings);
        Stream? Open(string path) => Path.GetExtension(path) switch
        {
            ".yaml" => new MemoryStream(Encoding.UTF8.GetBytes(file)),
            ".htpasswd" => new MemoryStream(Encoding.UTF8.GetBytes($"\ufeff{User}\r\n")),
            ".pem" => new MemoryStream(Encoding.UTF8.GetBytes(stack._pem)),
            _ => null,
        };
        var loaded = ComposeLoader.Load("compose.yaml", "/shop", Open, new Dictionary<string, string>());
        Assert.True(loaded.Spec is not null, string.Join('\n', loaded.Errors));
        stack.Spec = loaded.Spec;
        foreach (var secret in loaded.Spec.Secrets)
            stack.Node.Secrets[secret.Name] = secret.Content.ToByteArray();
        foreach (var service in loaded.Spec.Services)
            await stack.AddAsync(service);
        await stack.UpdateAsync();
        return stack;
    }

    public Task UpdateAsync() => Node.SetAsync([.. AuthServices.WithRouted(Services.Values).Select(s => s.Clone())]);

    public Task<Reply> AskAsync(string line, params string[] headers) => SendAsync(line, null, headers);

    public async Task<Reply> SendAsync(string line, HttpContent? body, params string[] headers)
    {
        using var request = Reply.Request(_version, line, headers);
        request.Content = body;
        return await Reply.GetAsync(_client, request);
    }

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    private async Task AddAsync(ServiceSpec spec)
    {
        var scheme = spec.Http.FirstOrDefault()?.Options?.Scheme;
        var replicas = new List<string>();
        while (replicas.Count < spec.Replicas)
            replicas.Add(await Node.RunAsync(
                EchoReplica.AnswerAsync, scheme == BackendScheme.H2C ? HttpProtocols.Http2 : HttpProtocols.Http1,
                scheme == BackendScheme.Https ? X509Certificate2.CreateFromPem(_pem, _pem) : null));
        var service = Services[spec.Name] = Node.Service($"shop/{spec.Name}", "", replicas);
        (service.Stack, service.Name) = ("shop", spec.Name);
        service.Http.Clear();
        service.Http.Add(spec.Http.Select(Localize));
        if (spec.Http.Any(route => route.HasTls()))
            Node.WithTls(service);
    }

    private HttpRoute Localize(HttpRoute route)
    {
        route.Port = route.Port == 0 ? 0 : Node.ReplicaPort;
        foreach (var secret in route.OptionSecrets())
            secret.Version = secret.Name;
        if (route.Options?.ForwardAuth is { } auth)
            auth.Url = auth.Url.Replace(":9091", $":{Node.ReplicaPort}");
        return route;
    }
}

using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orchestrator.Integration;

/// <summary>A repository in a real Gitea, its clone on the laptop, and the source of the same name.</summary>
internal sealed partial class GiteaRepository(Lab lab, string name, string pages) : IAsyncDisposable
{
    public const string Base = $"{Lab.Registry}/git/base:1";

    private WebPrograms? _web;

    public string Pages => pages;

    public string SshUrl => $"ssh://git@10.99.0.254:2222/ann/{name}.git";

    public string HttpUrl => $"{pages}/ann/{name}.git";

    public static async Task<GiteaRepository> StartAsync(Lab lab, string name, bool hasTls = false)
    {
        _ = CondaPrograms.Gitea;
        var repository = new GiteaRepository(lab, name, $"{(hasTls ? "https" : "http")}://10.99.0.254:3000");
        (await lab.PushAsync("git/base:1")).Succeeded();
        await repository.GiteaAsync("up", hasTls ? ["--https"] : []);
        await repository.GiteaAsync("repo", name);
        return repository;
    }

    /// <summary>Runs a command of gitea.sh.</summary>
    public async Task<string> GiteaAsync(string verb, params string[] arguments) => (await TestCommands.RunAsync(
        Path.Combine(SourceTree.Root, "integration/gitea.sh"), [verb, lab.Directory, .. arguments])).Succeeded().Trim();

    public Task<string> GitAsync(params string[] arguments) => GiteaAsync("git", [name, .. arguments]);

    public Task<string> PushAsync(string message) => GiteaAsync("push", name, message);

    /// <summary>Runs `orc git VERB NAME`.</summary>
    public Task<CommandResult> OrcAsync(string verb, params string[] arguments) =>
        lab.OrcAsync(["git", verb, name, .. arguments]);

    public async Task<JsonNode> ShowAsync() => JsonNode.Parse((await OrcAsync("show", "-o", "json")).Succeeded())!;

    public async Task<List<string>> ProblemsAsync() =>
        [.. (await ShowAsync())["findings"]!.AsArray().Select(finding => $"{finding!["problem"]} {finding["remedy"]}")];

    public void Write(string path, string text)
    {
        var file = new FileInfo(Path.Combine(lab.Laptop, name, path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text);
    }

    /// <summary>Writes a stack that serves its file "page" from an image that it builds.</summary>
    public void WriteBuilt(string directory, int port, string page, string steps = "")
    {
        Write($"{directory}/page", page);
        Write($"{directory}/Dockerfile", $"""
            FROM {Base}
            COPY page /www/index.html
            CMD httpd -f -p 80 -h /www
            {steps}
            """);
        WriteCompose(directory, port, "build: .");
    }

    public void WriteCompose(string directory, int port, string keys) => Write($"{directory}/compose.yaml", $$"""
        services:
          web: { {{keys}}, stop_signal: SIGKILL, ports: ["{{port}}:80"] }
        """);

    public async Task EncryptAsync(string path, string text)
    {
        var recipient = $"{(await ShowAsync())["source"]!["keys"]!["ageRecipients"]![0]}";
        string[] options = ["--age", recipient, "--filename-override", path];
        Write(path, (await TestCommands.RunAsync(CondaPrograms.Sops, ["encrypt", .. options], null, text)).Succeeded());
    }

    public async Task AddAsync(string url, params string[] options) => (await lab.OrcAsync(
        ["git", "add", url, "--token-file", Path.Combine(lab.Laptop, "gitea.token"), .. options])).Succeeded();

    public async Task AddOverSshAsync(params string[] options)
    {
        await AddAsync(SshUrl, ["--forge-url", pages, "--allow-http", .. options]);
        await GiteaAsync("deploy-key", name, $"{(await ShowAsync())["source"]!["keys"]!["deployKey"]}");
    }

    public async Task AddWebhookAsync()
    {
        _web = await WebPrograms.EnableAsync(lab);
        var printed = Webhook().Match((await OrcAsync("webhook")).Succeeded()).Groups;
        await GiteaAsync("webhook", name, WebPrograms.Url + printed["path"].Value, printed["secret"].Value);
    }

    public Task<string> RunBrowserAsync(string program, params string[] arguments) =>
        _web!.RunAsync(program, arguments);

    /// <summary>Waits until the commit has exactly these statuses, such as "orc/shop success".</summary>
    /// <returns>The statuses with their links and descriptions.</returns>
    public async Task<string> AwaitStatusesAsync(string commit, params string[] expected)
    {
        var found = "";
        await Wait.UntilNoErrorAsync(string.Join(", ", expected), async () =>
        {
            found = await GiteaAsync("statuses", name, commit);
            var states = found.Split('\n').Select(line => string.Join(' ', line.Split(' ').Take(2)));
            return states.SequenceEqual(expected) ? "" : $"> {found}";
        }, 2 * Wait.Limit);
        return found;
    }

    public async ValueTask DisposeAsync()
    {
        await OrcAsync("rm", "--force");
        if (_web is not null)
            await _web.DisposeAsync();
        await GiteaAsync("down");
    }

    [GeneratedRegex(@"(?<path>hooks/git/\w+).*(?<secret>whsec_\S+)", RegexOptions.Singleline)]
    private static partial Regex Webhook();
}

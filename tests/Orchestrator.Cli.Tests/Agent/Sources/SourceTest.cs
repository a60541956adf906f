using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Sources;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

/// <summary>A forge with the repository "shop.git", and a node that reads it. These tests are in this project because
/// the node needs the program orc.</summary>
public abstract class SourceTest : IAsyncLifetime
{
    protected const string Main = "refs/heads/main";

    private const string Start = """
        set -e
        export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME='Ann Lee' GIT_AUTHOR_EMAIL=ann@example.com
        export GIT_COMMITTER_NAME=Bob GIT_COMMITTER_EMAIL=bob@example.com GIT_COMMITTER_DATE='1700000000 +0000'
        commit() { git add -A; git commit -q --allow-empty -m "${1:-Change}"; }
        put() { mkdir -p "$(dirname "$1")"; printf '%b\n' "$2" >"$1"; }
        mkdir -p "$0"; cd "$0"; [ -d .git ] || git init -q -b main

        """;

    private SourceNode? _node;

    protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    protected string Top { get; private set; } = "";

    protected GitRemote Remote { get; } = new GitRemote
    {
        SourceId = "source", Settings = new GitSettings { Branch = "main", Directory = "*" },
        Secrets = new GitSecrets { DigestKey = ByteString.CopyFromUtf8("key") },
    };

    private protected TestForge Forge { get; private set; } = null!;

    private protected SourceOptions Options { get; set; } = null!;

    private protected SourceNode Node => _node ??= new SourceNode(Options, NullLogger.Instance);

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        Top = Directory.CreateTempSubdirectory("orc-source-").FullName;
        Options = new SourceOptions($"{Top}/data", $"{Top}/run", Path.GetFileName(Top), "worker7")
        {
            Servers = () => [], Authorities = () => "", OwnPath = [], Proxy = new EnvironmentProxy(_ => null),
        };
        Forge = new TestForge(Top);
        await Forge.StartAsync();
        Remote.Settings.Url = $"{Forge.Url}/shop.git";
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Top.Length == 0)
            return;
        await StopNodeAsync();
        await Forge.DisposeAsync();
        Mounts.Unmount($"{Top}/run/git");
        (await TestCommands.RunAsync("rm", ["-rf", "--one-file-system", Top])).Succeeded();
    }

    /// <summary>Ends the node. The next call begins another one, with the present options.</summary>
    protected async Task StopNodeAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
        _node = null;
    }

    /// <summary>Runs a script in a repository, and returns its output.</summary>
    protected async Task<string> RunAsync(string script, string repository = "shop.git") =>
        (await TestCommands.RunAsync("bash", ["-c", Start + script, $"{Top}/{repository}"])).Succeeded().Trim();

    /// <summary>Commits the changes of a script, and returns the commit.</summary>
    protected Task<string> CommitAsync(string script = "", string repository = "shop.git") =>
        RunAsync($"{script}\ncommit; git rev-parse HEAD", repository);

    protected Task<ReadResult> ReadAsync(string commit, string ancestor = "", string reference = Main) =>
        Node.ReadAsync(new ReadOrder { Remote = Remote, Ref = reference, Commit = commit, Ancestor = ancestor }, Stop);

    protected Task<ListedRefs> ListAsync() => Node.ListRefsAsync(Remote, Stop);

    /// <summary>Returns the path of a file in the only checkout.</summary>
    protected string CheckedOut(string name) =>
        Path.Combine(Directory.GetDirectories($"{Options.DataDirectory}/git/checkouts").Single(), name);

    protected static void Has(GitProblem? problem, GitProblemKind kind, string text)
    {
        Assert.NotNull(problem);
        Assert.Contains(text, problem.Message);
        Assert.Equal(kind, problem.Kind);
    }
}

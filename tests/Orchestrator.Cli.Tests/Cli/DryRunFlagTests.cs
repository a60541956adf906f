using System.CommandLine;
using System.Text;
using Grpc.Core;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Tests.Docs;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class DryRunFlagTests
{
    private static readonly string[] Verbs =
        ["rm", "rmi", "prune", "restore", "recover", "revoke", "end", "leave", "down"];

    [Theory, InlineData("orc", 35), InlineData("orcd", 1)]
    public void Each_command_that_removes_prunes_or_restores_has_the_flag(string program, int minCount)
    {
        var commands = CommandWalk.Of(Programs.All[program]).Where(each => IsDestructive(each.Command)).ToList();

        Assert.True(commands.Count >= minCount, $"{commands.Count}");
        Assert.Empty(commands.Where(each => !HasFlag(each.Command)).Select(each => string.Join(' ', each.Words)));
    }

    [Fact]
    public async Task A_dry_run_makes_no_call_that_changes_anything()
    {
        var lines = from each in CommandWalk.Of(Programs.All["orc"])
                    where IsDestructive(each.Command)
                    select (string[])[.. each.Words, .. NamesFor(each.Words, each.Command), "--dry-run"];
        foreach (var words in lines.Append(["system", "prune", "--cluster", "--volumes", "-f", "--dry-run"]))
        {
            using var error = new MemoryStream();
            var (old, streams) = (new EarlierRelease(), new Streams(Stream.Null, Stream.Null, error, false, () => 80));

            var exitCode = await new Shell(streams, _ => old, () => old).RunAsync(words);

            var said = $"orc {string.Join(' ', words)}: {Encoding.UTF8.GetString(error.ToArray())}";
            Assert.True(exitCode != ExitCode.Usage, said);
            Assert.True(old.Refused.TrueForAll(method => method.Contains("DryRuns/")), $"{said} {old.Refused.Count}");
            Assert.True(old.Refused.Count == 0 || (exitCode == 1 && said.Contains("needs a newer release")), said);
        }
    }

    [Fact]
    public async Task The_flag_never_becomes_the_value_of_an_option()
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (exitCode, _, error) = await cluster.OrcAsync(["volume", "rm", "data", "--node", "--dry-run"]);

        Assert.Equal(2, exitCode);
        Assert.Contains("--node needs a value before --dry-run", error, StringComparison.Ordinal);
    }

    private static bool IsDestructive(Command command) => Verbs.Contains(command.Name)
        || command.Options.Any(option => option is Option<string?> { Name: "--rm" });

    private static bool HasFlag(Command command) => command.Options.Any(option => option.Name == "--dry-run");

    private static IEnumerable<string> NamesFor(string[] words, Command command) => words switch
    {
        ["cluster", "revoke"] => ["admin", "none"],
        ["service", "rm"] => ["shop/web"],
        ["volume", "restore"] => ["none", "-"],
        ["volume", "history" or "replaced"] => ["none", "--rm", "none"],
        _ => command.Arguments.Select(_ => "none"),
    };

    /// <summary>Answers each request for a list with an empty one, and knows no other method.</summary>
    private sealed class EarlierRelease : CallInvoker
    {
        public List<string> Refused { get; } = [];

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            method.Name.StartsWith("List") ? Activator.CreateInstance<TResponse>() : throw Refuse(method);

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new AsyncUnaryCall<TResponse>(
                Task.FromResult(BlockingUnaryCall(method, host, options, request)), Task.FromResult(new Metadata()),
                () => Status.DefaultSuccess, () => [], () => { });

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            throw Refuse(method);

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw Refuse(method);

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw Refuse(method);

        private RpcException Refuse(IMethod method)
        {
            Refused.Add(method.FullName);
            return new RpcException(new Status(StatusCode.Unimplemented, ""));
        }
    }
}

using System.CommandLine;
using System.Text;
using Grpc.Core;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Daemon;
using Orchestrator.Model;
using Orchestrator.Tests.Docs;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class UnknownFlagTests
{
    private const string Unknown = "--no-such-flag";

    [Fact]
    public async Task No_command_of_orc_runs_with_an_unknown_flag()
    {
        var lines = LinesOf("orc").ToList();
        Assert.True(lines.Count > 500);

        foreach (var words in lines)
        {
            using var error = new MemoryStream();
            CallInvoker Connect() => throw new InvalidOperationException($"orc {string.Join(' ', words)} connects");
            var streams = new Streams(Stream.Null, Stream.Null, error, Terminal: false, () => 80);

            var exitCode = await new Shell(streams, _ => Connect(), Connect).RunAsync(words);

            // Only the check of the command line gives this hint, and no command has begun by then.
            var said = Encoding.UTF8.GetString(error.ToArray());
            Assert.True(exitCode != 0 && said.Contains("--help)"), $"orc {string.Join(' ', words)}: {said}");
        }
    }

    [Fact]
    public void No_command_of_orcd_runs_with_an_unknown_flag()
    {
        Assert.All(
            LinesOf("orcd").Select(words => DaemonCommands.Create().Parse(words)),
            parsed => Assert.True(parsed.Errors.Count > 0 || DaemonCommands.FindUnknownFlag(parsed) == Unknown));
        Assert.Null(DaemonCommands.FindUnknownFlag(DaemonCommands.Create().Parse("registry passwd -- -file bob")));
        Assert.Null(DaemonCommands.FindUnknownFlag(DaemonCommands.Create().Parse("registry passwd -file bob")));
    }

    [Theory]
    [InlineData("stack rm shop --token=secret", "--token")]
    [InlineData("stack rm shop -n", "-n")]
    [InlineData("stack rm shop --wait=no", "--wait=no")]
    [InlineData("stack rm -x -- shop", "-x")]
    [InlineData("stack rm shop --force -x", "-x")]
    [InlineData("volume rm -fn n", "-fn")]
    [InlineData("preview rm -dry-run pr-1", "-dry-run")]
    [InlineData("exec --privat web sh", "--privat")]
    [InlineData("run --privat box", "--privat", 125)]
    [InlineData("restart -f", "-f")]
    [InlineData("rollback --force", "--force")]
    [InlineData("cluster restore -y", "-y")]
    [InlineData("cluster backup --dry-run", "--dry-run")]
    [InlineData("secret create key --from=key.txt", "--from")]
    [InlineData("stack rm shop -ccompose.yaml", "-ccompose.yaml")]
    public async Task The_refusal_names_the_flag(string command, string flag, int code = 2)
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (exitCode, _, error) = await cluster.OrcAsync(command.Split(' '));

        Assert.StartsWith($"orc: Unrecognized command or argument '{flag}'.", error, StringComparison.Ordinal);
        Assert.Equal(code, exitCode);
        Assert.Empty(cluster.Requests);
    }

    [Theory]
    [InlineData("stack rm -- -shop -f", "-shop -f")]
    [InlineData("stack rm shop --force", "shop")]
    [InlineData("stack rm -y shop -f blog --yes", "shop blog")]
    [InlineData("stack rm -f shop -- -f", "shop -f")]
    [InlineData("stack rm -", "-")]
    public async Task Names_after_two_dashes_and_harmless_flags_are_accepted(string command, string removed)
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (exitCode, _, error) = await cluster.OrcAsync(command.Split(' '));

        Assert.Equal((0, ""), (exitCode, error));
        Assert.Equal(removed.Split(' '), cluster.Requests.OfType<RemoveStackRequest>().Select(request => request.Name));
    }

    [Fact]
    public async Task An_ignored_flag_forces_nothing()
    {
        await using var cluster = await FakeCluster.StartAsync();

        Assert.Equal(0, (await cluster.OrcAsync(["node", "rm", "n1", "-f"])).ExitCode);

        Assert.Equal([new RemoveNodeRequest { Node = "n1" }], cluster.Requests.OfType<RemoveNodeRequest>());
    }

    [Theory]
    [InlineData("exec web ls -la --color=web -f")]
    [InlineData("exec -e A=web web -x")]
    [InlineData("run --rm -it box sh -ec box")]
    [InlineData("run --service shop/web --verbose")]
    [InlineData("run --memory-swap -1 box")]
    [InlineData("logs --grep -x web")]
    [InlineData("volume rm --node=a a")]
    [InlineData("secret create key -")]
    [InlineData("secret create key -key.txt")]
    [InlineData("cluster backup -backups/monday")]
    [InlineData("cluster backup -daily")]
    [InlineData("cp web:/etc/hosts -daily")]
    public void Values_and_the_command_of_a_container_keep_their_dashes(string command)
    {
        var (parse, unknownFlag) = CommandWords.Parse(Programs.All["orc"], command.Split(' '));

        Assert.Null(unknownFlag);
        Assert.Empty(parse.Errors);
    }

    [Fact]
    public void An_existing_file_keeps_its_dash()
    {
        var file = $"-k{Guid.NewGuid():N}";
        string? FindFlag() => CommandWords.Parse(Programs.All["orc"], ["secret", "create", "key", file]).UnknownFlag;
        Assert.Equal(file, FindFlag());

        using var created = File.Create(file, bufferSize: 1, FileOptions.DeleteOnClose);

        Assert.Null(FindFlag());
    }

    // The flag stands at each place among none to three names, except within the command of a container.
    private static IEnumerable<string[]> LinesOf(string program) =>
        from each in CommandWalk.Of(Programs.All[program])
        from count in Enumerable.Range(0, each.Command.Arguments.Count > 0 ? 4 : 1)
        from place in Enumerable.Range(0, HasContainerCommand(each.Command) ? 1 : count + 1)
        let names = Enumerable.Repeat("1", count).ToArray()
        select (string[])[.. each.Words, .. names[..place], Unknown, .. names[place..]];

    private static bool HasContainerCommand(Command command) =>
        command.Arguments.Any(argument => argument.CaptureRemainingTokens);
}

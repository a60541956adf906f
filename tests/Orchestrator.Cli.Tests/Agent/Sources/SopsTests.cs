using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class SopsTests : SourceTest
{
    private readonly (string Identity, string Recipient) _new = AgeKeys.Create(), _old = AgeKeys.Create();

    [Fact]
    public async Task Each_format_is_decrypted_into_memory_whatever_its_name()
    {
        UseKeys();
        Options = Options with { OwnPath = [Path.GetDirectoryName(CondaPrograms.Sops)!] };
        (string Format, string Name, string Text)[] files =
        [
            ("dotenv", ".env", "A=hunter"), ("yaml", "a.txt", "b: hunter"), ("ini", "b.yaml", "[s]\nc = hunter"),
            ("json", "c", "{\n\t\"d\": \"hunter\"\n}"), ("binary", "d.env", "hunter"),
            ("json", "e.json", "{\n\t\"data\": \"hunter\"\n}"),
        ];
        var script = string.Concat(files.Select(file => Encrypt(file.Name, file.Text, file.Format, _new.Recipient)));

        var read = await ReadAsync(await CommitAsync(script + Encrypt("old", "hunter", "binary", _old.Recipient)));

        Assert.Null(read.Problem);
        Assert.True(read.UsesSops);
        Assert.Equal(["old"], read.OldKeyFiles);
        Assert.Equal(
            files.Select(file => file.Text).Append("hunter").Order(StringComparer.Ordinal),
            Directory.GetFiles($"{Top}/run/git", "*", SearchOption.AllDirectories)
                .Select(file => File.ReadAllText(file).TrimEnd()).Order(StringComparer.Ordinal));
        Assert.Equal(1, (await TestCommands.RunAsync("grep", ["-rE", "hunter|AGE-SECRET", $"{Top}/data"])).ExitCode);
        await StopNodeAsync();
        Assert.Empty(Directory.GetFileSystemEntries($"{Top}/run/git"));
    }

    [Fact]
    public async Task Only_a_file_for_a_key_of_the_source_needs_sops()
    {
        UseKeys();
        Options = Options with { SystemPath = ["/usr/bin"] };
        var foreign = await ReadAsync(await CommitAsync(Encrypt("a", "A=1", "dotenv", AgeKeys.Create().Recipient)));
        Assert.Null(foreign.Problem);
        Assert.False(foreign.UsesSops);

        var own = await ReadAsync(await CommitAsync(Encrypt("b", "A=1", "dotenv", _new.Recipient)));

        Has(own.Problem, GitProblemKind.NoProgram, "node worker7 lacks the program sops; install it");
    }

    internal static string Encrypt(string name, string text, string format, string recipient) =>
        $"put {name} '{text}'; {CondaPrograms.Sops} -e -i --age {recipient} --input-type {format} "
        + $"--output-type {format} {name}\n";

    private void UseKeys()
    {
        Remote.AgeRecipients.Add([_new.Recipient, _old.Recipient]);
        Remote.Secrets.AgeIdentities.Add([_new.Identity, _old.Identity]);
    }
}

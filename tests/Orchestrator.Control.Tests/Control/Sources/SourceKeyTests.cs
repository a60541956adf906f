using System.Diagnostics;
using Orchestrator.Control.Sources;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

[AfterGate]
public sealed class SourceKeyTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-keys-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Sops_opens_with_the_identity_what_it_has_encrypted_for_the_recipient()
    {
        var (identity, recipient) = AgeKeys.Create();
        File.WriteAllText(Path.Combine(_directory.FullName, "a.env"), "KEY=marker\n");

        await RunAsync(CondaPrograms.Sops, "", "encrypt", "--in-place", "--age", recipient, "a.env");

        Assert.Equal("KEY=marker\n", await RunAsync(CondaPrograms.Sops, identity, "decrypt", "a.env"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OpenSsh_finds_the_printed_key_in_the_private_one(bool isRsa)
    {
        var (pem, line) = isRsa ? SshKeys.CreateRsa("orc-shop") : SshKeys.Create("orc-shop");
        var file = Path.Combine(_directory.FullName, "key");
        File.WriteAllText(file, pem);
        File.SetUnixFileMode(file, UnixFileMode.UserRead);

        Assert.Equal(line, $"{(await RunAsync("ssh-keygen", "", "-y", "-f", file)).Trim()} orc-shop");
    }

    private async Task<string> RunAsync(string program, string identity, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _directory.FullName, RedirectStandardOutput = true,
            Environment = { ["SOPS_AGE_KEY"] = identity, ["SOPS_DISABLE_VERSION_CHECK"] = "1" },
        })!;
        var output = await process.StandardOutput.ReadToEndAsync(ServerGroup.Deadline);
        await process.WaitForExitAsync(ServerGroup.Deadline);
        Assert.Equal(0, process.ExitCode);
        return output;
    }
}

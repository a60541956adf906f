using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Cli;
using Orchestrator.Cli.Contexts;
using Orchestrator.Transport;
using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>Runs the code for the consoles, keys and TLS of Windows and macOS.</summary>
public sealed class OtherSystemTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2047)]
    public void A_password_from_a_console_of_Windows_is_the_same_as_on_Linux(int lettersBefore)
    {
        var password = new string('a', lettersBefore) + "🔑pässwörd€пароль";

        Assert.Equal(password, Typed($"{password}\r\n").ReadLine());
    }

    [Fact]
    public void Ctrl_Z_ends_the_input_of_a_console() => Assert.Null(Typed("\u001a\r\n").ReadLine());

    [Theory]
    [InlineData(17763, false)]
    [InlineData(19045, false)]
    [InlineData(20348, true)]
    [InlineData(22000, true)]
    public void An_old_Windows_is_told_why_it_cannot_connect(int build, bool connects)
    {
        var refusal = Record.Exception(() => ClusterConnection.RequireTls(SystemRules.Windows(build)));

        Assert.Matches(connects ? "^$" : "lacks TLS 1.3.*Windows 11", refusal?.Message ?? "");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_key_is_imported_once_and_removed_at_the_end(bool isWindows)
    {
        using var own = NewCertificate();
        var keys = new ImportedKeys(isWindows ? SystemRules.Windows() : SystemRules.MacOS);
        var imported = keys.ForTls(own);
        Assert.True(imported.HasPrivateKey);
        Assert.Same(imported, keys.ForTls(own));

        keys.Dispose();

        Assert.Equal(0, imported.Handle);
        Assert.True(own.HasPrivateKey);
    }

    [Fact]
    public async Task A_signal_removes_the_key_and_a_command_that_goes_on_can_still_connect()
    {
        using var own = NewCertificate();
        // SIGURG stands for Ctrl-C, which would end all tests.
        using var keys = new ImportedKeys(SystemRules.Windows()) { Signals = [(PosixSignal)23] };
        var imported = keys.ForTls(own);

        using var sender = Process.Start("sh", ["-c", $"kill -URG {Environment.ProcessId}"]);

        await Wait.UntilAsync(() => !ReferenceEquals(imported, keys.ForTls(own)));
        Assert.Equal(0, imported.Handle);
        Assert.True(keys.ForTls(own).HasPrivateKey);
    }

    private static TextReader Typed(string text) => new Streams(
        new WideInput(new MemoryStream(Encoding.Unicode.GetBytes(text))), Stream.Null, Stream.Null,
        Terminal: false, () => 0).Lines;

    private static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=me", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
    }
}

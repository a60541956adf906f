using System.Collections;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Linux;
using Orchestrator.Linux.Confining;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Control.Routes;

/// <summary>
/// Orders a wildcard certificate through the program lego, which knows the APIs of DNS providers. It runs without root,
/// and its files are only in memory. It gets the cluster's account, so no customer key appears in its arguments.
/// </summary>
internal sealed class DnsOrder(AcmeSettings settings, DataKey sealing)
{
    // lego takes the e-mail address only as the name of an existing account's directory.
    private const string Account = "cluster", Resolvers = "DNS_RESOLVERS";
    private const string Memory = "/dev/shm", Prefix = "orc-lego-";
    private const string Install = "`apt-get install lego` on each server adds it";
    // Other programs share the user "nobody", and could read the keys.
    private const uint User = 61_102;
    private const int SecretLeast = 6, ReasonMax = 500;

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(15);
    private static readonly string[] s_inherited = ["PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"];

    private readonly string _directory = $"{Memory}/{Prefix}{Guid.NewGuid():N}";
    private readonly Dictionary<string, string> _variables = Read(settings.Dns, sealing);

    /// <returns>The certificate, its issuers and the key in PEM.</returns>
    /// <exception cref="AcmeException">The order has failed.</exception>
    public async Task<string> RunAsync(string host, ECDsa key, string accountUrl, CancellationToken cancellation)
    {
        try
        {
            RemoveAbandoned();
            WriteFiles(key, accountUrl);
            var command = Command(host);
            var version = await RunAsync(command with { Arguments = ["lego", "--version"] }, cancellation);
            if (LegoVersion.FindObstacle(command.Program, version) is { } obstacle)
                throw new AcmeException(obstacle);
            await RunAsync(command, cancellation);
            var made = Path.Combine(_directory, "certificates", host.Replace('*', '_'));
            return $"{File.ReadAllText(made + ".crt")}\n{File.ReadAllText(made + ".key")}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or LinuxException)
        {
            throw new AcmeException($"lego cannot run ({e.Message}); {Install}");
        }
        finally
        {
            if (Directory.Exists(_directory))
                Directory.Delete(_directory, recursive: true);
        }
    }

    private static Dictionary<string, string> Read(Secret? secret, DataKey sealing) =>
        secret is null || !DnsVariables.IsProvider(secret.Labels.GetValueOrDefault(AcmeSettings.DnsProvider, ""))
            ? throw new AcmeException(AcmeSettings.DnsMissing)
            : Encoding.UTF8.GetString(sealing.Open(secret) ?? []).Split('\n').Where(DnsVariables.IsLine)
                .Select(line => line.Split('=', 2)).DistinctBy(p => p[0]).ToDictionary(p => p[0], p => p[1]);

    // A server that is killed during an order leaves its directory behind.
    private static void RemoveAbandoned()
    {
        foreach (var path in Environment.IsPrivilegedProcess ? Directory.GetDirectories(Memory, Prefix + "*") : [])
            if (FileSystem.Status(path)?.Uid == User && DateTime.UtcNow - Directory.GetLastWriteTimeUtc(path) > s_limit)
                Directory.Delete(path, recursive: true);
    }

    private void WriteFiles(ECDsa key, string accountUrl)
    {
        Directory.CreateDirectory(_directory, (UnixFileMode)0b111_000_000);
        var server = new Uri(settings.Directory).Authority.Replace(':', '_');
        var keys = Directory.CreateDirectory(Path.Combine(_directory, "accounts", server, Account, "keys")).FullName;
        var registration = new JsonObject { ["uri"] = accountUrl, ["body"] = new JsonObject { ["status"] = "valid" } };
        File.WriteAllText($"{keys}/{Account}.key", key.ExportECPrivateKeyPem());
        File.WriteAllText($"{keys}/../account.json", new JsonObject { ["registration"] = registration }.ToJsonString());
        File.WriteAllText($"{_directory}/root.pem", settings.RootPem);
        if (!Environment.IsPrivilegedProcess)
            return;
        foreach (var path in Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories))
            FileSystem.ChangeOwner(path, User, User);
        FileSystem.ChangeOwner(_directory, User, User);
    }

    private ConfinedCommand Command(string host)
    {
        var resolvers = _variables.GetValueOrDefault(Resolvers)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => s_inherited.Contains(((string)variable.Key).ToUpperInvariant()))
            .ToDictionary(variable => (string)variable.Key, variable => (string?)variable.Value);
        foreach (var (name, value) in _variables)
            variables[name] = value;
        if (settings.RootPem.Length > 0)
            variables["LEGO_CA_CERTIFICATES"] = $"{_directory}/root.pem";
        string[] arguments =
        [
            "lego", $"--path={_directory}", $"--server={new Uri(settings.Directory).AbsoluteUri}", $"--email={Account}",
            $"--dns={settings.Dns!.Labels[AcmeSettings.DnsProvider]}", .. resolvers.Select(r => $"--dns.resolvers={r}"),
            $"--domains={host}", "--accept-tos", "run",
        ];
        return new ConfinedCommand(FindLego(), arguments, User)
        {
            Variables = [.. variables.Select(variable => $"{variable.Key}={variable.Value}")], Directory = _directory,
        };
    }

    private static string FindLego() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin").Split(':').Where(Path.IsPathRooted)
            .Select(directory => Path.Combine(directory, "lego")).FirstOrDefault(File.Exists)
        ?? throw new AcmeException($"lego is missing; {Install}");

    /// <returns>The last words of lego.</returns>
    private async Task<string> RunAsync(ConfinedCommand command, CancellationToken cancellation)
    {
        await using var lego = new PipedProcess(command, readsErrors: true);
        lego.Input.Close();
        var words = Task.WhenAll(LastLineAsync(lego.Errors), LastLineAsync(lego.Output));
        try
        {
            await Task.WhenAll(words, lego.Ended).WaitAsync(s_limit, cancellation);
        }
        catch (TimeoutException)
        {
            throw new AcmeException($"lego has not ended within {s_limit.TotalMinutes} minutes");
        }
        var said = string.Join(' ', await words).Trim();
        return (await lego.Ended).Code == 0 ? said : throw new AcmeException($"lego says: {WithoutSecrets(said)}");
    }

    private static async Task<string> LastLineAsync(Stream output)
    {
        using var reader = new StreamReader(output, leaveOpen: true);
        var last = "";
        while (await reader.ReadLineAsync() is { } line)
            last = string.IsNullOrWhiteSpace(line) ? last : line;
        return last;
    }

    // Some providers repeat a wrong token, or a URL that contains it.
    private string WithoutSecrets(string text)
    {
        foreach (var (name, value) in _variables.Where(v => v.Value.Length >= SecretLeast))
            text = text.Replace(value, $"${name}", StringComparison.Ordinal)
                .Replace(Uri.EscapeDataString(value), $"${name}", StringComparison.Ordinal);
        return text[..Math.Min(text.Length, ReasonMax)];
    }
}

using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Cli.Operating;

/// <summary>A setting NAME=LABEL:FILE of the cluster, which is stored as a secret. An empty value removes it.</summary>
internal sealed record SecretSetting(string Name, string Label, string Path)
{
    // Servers use the same names of secrets and labels in Control/Ordering/AcmeSettings.
    private const string Binding = "acme-eab", BindingLabel = "key-id", Dns = "acme-dns", DnsLabel = "provider";

    /// <summary>Returns null for other settings, and for a wrong value.</summary>
    public static SecretSetting? Parse(string setting) =>
        setting.Split('=', 2) is not [(Binding or Dns) and var name, var value] ? null
        : value.Length == 0 ? new(name, "", "")
        : value.Split(':', 2) is [{ Length: > 0 } label, { Length: > 0 } file]
            && (name == Binding || DnsVariables.IsProvider(label)) ? new(name, label, file) : null;

    /// <summary>Reads all files first, so that a wrong one changes nothing.</summary>
    public static async Task SendAsync(Session session, IEnumerable<SecretSetting> all, CancellationToken cancellation)
    {
        foreach (var (name, request) in all.Select(s => (s.Name, s.Read())).ToList())
            if (request is not null)
                await session.Api.CreateSecretAsync(request, cancellationToken: cancellation);
            else
                await session.Api.RemoveSecretAsync(
                    new() { Kind = SecretKind.Secret, Name = name }, cancellationToken: cancellation);
    }

    private CreateSecretRequest? Read() => Path.Length == 0 ? null
        : File.Exists(Path) ? Create() : throw new RefusedException($"{Name}: there is no file {Path}", ExitCode.Usage);

    private CreateSecretRequest Create() => new()
    {
        Kind = SecretKind.Secret, Name = Name, Replace = true,
        Content = ByteString.CopyFromUtf8(Name == Binding ? ReadKey() : ReadVariables()),
        Labels = { [Name == Binding ? BindingLabel : DnsLabel] = Label },
    };

    private string ReadKey() =>
        File.ReadAllText(Path).Trim() is { Length: > 0 } key
        && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '+' or '/' or '=') ? key
            : throw new RefusedException(
                $"{Path} has no valid key for acme-eab; it must have one line of base64 text, as the certificate "
                + "authority shows it",
                ExitCode.Usage);

    private string ReadVariables()
    {
        var (variables, errors) = ComposeLoader.ReadVariables(Path, File.OpenRead);
        var wrong = errors.Select(e => $"{Path}:{e.Line}")
            .Concat(variables.Where(v => !DnsVariables.IsLine($"{v.Key}={v.Value}")).Select(v => $"{Path}: {v.Key}"))
            .FirstOrDefault() ?? (variables.Count == 0 ? Path : null);
        return wrong is null ? string.Join('\n', variables.Select(v => $"{v.Key}={v.Value}"))
            : throw new RefusedException($"{wrong}: expected {DnsVariables.Accepted}", ExitCode.Usage);
    }
}

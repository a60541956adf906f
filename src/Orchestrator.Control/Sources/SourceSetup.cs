using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Sources;

/// <summary>Adds sources, and changes their settings, keys and variables.</summary>
internal sealed class SourceSetup(ServerParts parts, SourceLookup lookup, GitOrders orders)
{
    private const int IdChars = 24, SecretBytes = 32, TokenMost = 1000, HostKeysMost = 10;
    private const int AgeKeysMost = 5;

    public async Task<SourceStatus> AddAsync(SourceRequest request, Caller caller, CancellationToken stop)
    {
        var source = new GitSource
        {
            Name = request.Name, Id = RandomNumberGenerator.GetHexString(IdChars, lowercase: true),
            Owner = caller.AsMaker(lookup.State), Keys = new GitKeys(),
        };
        var secrets = new GitSecrets { DigestKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SecretBytes)) };
        AddAgeKey(source, secrets);
        await ConfigureAsync(source, secrets, request, stop);
        if (!SourceLayout.IsPattern(source.Settings))
            caller.Actor.Call?.Stack = source.Settings.Stack;
        await CommitAsync(new ChangeSource { Add = source }, secrets, caller, stop);
        var status = lookup.Describe(source, caller, await lookup.FindMemoryAsync(stop));
        return new SourceStatus(status) { Warnings = { WarnOfForks(new GitSettings(), source.Settings) } };
    }

    public async Task<SourceStatus> UpdateAsync(SourceRequest request, Caller caller, CancellationToken stop)
    {
        var known = await (request.TakesOver ? lookup.FindForTakeOverAsync(request.Name, caller, stop)
            : lookup.FindManagedAsync(request.Name, caller, stop));
        var (source, secrets) = (CopyOf(known), SourceSecrets.Open(known, parts.Key()));
        source.SettingsRevision = request.SettingsRevision;
        source.Owner = request.TakesOver ? caller.AsMaker(lookup.State) : source.Owner;
        // The token may open other repositories of the person who has given it.
        source.Keys.HasInheritedToken = known.Keys.HasToken && !request.HasToken
            && (known.Keys.HasInheritedToken || !lookup.AccessTo(known, caller).Manages);
        var isElsewhere = ReceiversOf(known.Settings) != ReceiversOf(request.Settings)
            || (source.Keys.HasInheritedToken && known.Settings.Url != GitUrl.WithoutUser(request.Settings?.Url ?? ""));
        if (known.Keys.HasToken && !request.HasToken && isElsewhere)
            throw Refusals.Invalid($"source {known.Name}: its token would go to another address; give the token "
                + "again with --token-file, or remove it with --token-file ''");
        await ConfigureAsync(source, secrets, request, stop);
        await CommitAsync(new ChangeSource { Edit = source }, secrets, caller, stop);
        var status = lookup.Describe(source, caller, await lookup.FindMemoryAsync(stop));
        return new SourceStatus(status) { Warnings = { WarnOfForks(known.Settings, source.Settings) } };
    }

    public async Task<RotateSourceKeyResponse> RotateAsync(
        RotateSourceKeyRequest request, Caller caller, CancellationToken stop)
    {
        var known = await lookup.FindManagedAsync(request.Name, caller, stop);
        var (source, secrets) = (CopyOf(known), SourceSecrets.Open(known, parts.Key()));
        switch (request.Key)
        {
            case SourceKey.Age: AddAgeKey(source, secrets); break;
            case SourceKey.OldAge: RetireAgeKeys(known, source, secrets, request.Force); break;
            case SourceKey.Deploy when source.Keys.DeployKey.Length > 0: MakeDeployKey(source, secrets); break;
            case SourceKey.DeployRsa when source.Keys.DeployKey.Length > 0: MakeDeployKey(source, secrets, true); break;
            case SourceKey.Webhook: secrets.WebhookSecret = CreateWebhookSecret(); break;
            default: throw Refusals.Invalid($"source {known.Name} has no such key; a deploy key needs an SSH address");
        }
        await CommitAsync(new ChangeSource { Edit = source }, secrets, caller, stop);
        return new RotateSourceKeyResponse
        {
            Keys = source.Keys, WebhookPath = $"/hooks/git/{source.Id}",
            WebhookSecret = request.Key == SourceKey.Webhook ? secrets.WebhookSecret : "",
        };
    }

    public async Task<SourceStatus> SetVariablesAsync(
        SetSourceVariablesRequest request, Caller caller, CancellationToken stop)
    {
        var known = await lookup.FindManagedAsync(request.Name, caller, stop);
        var (source, secrets) = (CopyOf(known), SourceSecrets.Open(known, parts.Key()));
        var before = SourceVariables.FollowRenames(lookup.State, known, secrets.Variables);
        if (SourceVariables.FindError(known, before, request) is { } error)
            throw Refusals.Invalid($"source {known.Name}: {error}");
        secrets.Variables.Clear();
        secrets.Variables.Add(SourceVariables.After(before, request));
        source.VariableChanges++;
        await CommitAsync(new ChangeSource { Edit = source }, secrets, caller, stop);
        return lookup.Describe(source, caller, await lookup.FindMemoryAsync(stop));
    }

    private static IEnumerable<string> WarnOfForks(GitSettings before, GitSettings settings)
    {
        if (settings.PreviewsForks && !before.PreviewsForks)
            yield return "previews of forks are experimental: they run a stranger's code on your workers, and are no "
                + "wall against an attacker; for a public repository, use a cluster without production";
    }

    private async Task ConfigureAsync(GitSource source, GitSecrets secrets, SourceRequest request,
        CancellationToken stop)
    {
        var (before, settings) = (source.Settings, source.Settings = request.Settings ?? new GitSettings());
        settings.Url = GitUrl.WithoutUser(settings.Url);
        secrets.Token = request.HasToken ? request.Token : secrets.Token;
        if (FindError(source, secrets.Token) is { } error)
            throw Refusals.Invalid($"source {GitRuns.Clean(source.Name, 100)}: {error}");
        if (SourceOwner.Of(lookup.State, source, lookup.NowMs).FindObstacle(settings) is { } lack)
            throw Refusals.Denied($"source {source.Name}: {lack}");
        var (old, url) = (GitUrl.Parse(before?.Url ?? ""), GitUrl.Parse(settings.Url)!);
        if (!url.IsSsh)
        {
            (source.Keys.DeployKey, secrets.DeployKeyPem) = ("", "");
            source.Keys.HostKeys.Clear();
            return;
        }
        if (secrets.DeployKeyPem.Length == 0)
            MakeDeployKey(source, secrets);
        if (request.HostKey.Length > 0 || (old?.IsSsh, old?.Host, old?.Port) != (true, url.Host, url.Port))
            await PinAsync(source, request.HostKey, stop);
    }

    private async Task PinAsync(GitSource source, string fingerprint, CancellationToken stop)
    {
        var remote = new GitRemote { SourceId = source.Id, Settings = source.Settings, Secrets = new GitSecrets() };
        var (scanned, problem) = await orders.ScanAsync(SourceSteps.ChooseNodes(lookup.State, source.Id), remote, stop);
        var shown = scanned.HostKeys.Where(HostKeys.IsKey).Take(HostKeysMost).ToList();
        if (problem is not null || shown.Count == 0)
            throw Refusals.Precondition($"source {source.Name}: {problem?.Message ?? "the host shows no key"}");
        source.Keys.HostKeys.Clear();
        source.Keys.HostKeys.Add(
            shown.Where(key => fingerprint.Length == 0 || HostKeys.FingerprintOf(key) == fingerprint));
        if (source.Keys.HostKeys.Count == 0)
            throw Refusals.Precondition($"source {source.Name}: the host has no key {GitRuns.Clean(fingerprint, 100)}; "
                + $"it shows {string.Join(", ", shown.Select(HostKeys.Describe))}");
    }

    private async Task CommitAsync(ChangeSource change, GitSecrets secrets, Caller caller, CancellationToken stop)
    {
        var source = change.Add ?? change.Edit;
        (source.Keys.HasToken, source.Keys.HasWebhook) = (secrets.Token.Length > 0, secrets.WebhookSecret.Length > 0);
        source.Variables.Add(secrets.Variables.Select(variable => new GitVariable(variable) { Value = "" }));
        source.Secrets = SourceSecrets.Seal(source.Id, secrets, parts.Key());
        await lookup.CommitAsync(source.Name, change, caller, stop);
        (await lookup.FindMemoryAsync(stop)).PollSoon(source.Name);
    }

    private static GitSource CopyOf(GitSource known) => new GitSource
    {
        Name = known.Name, Id = known.Id, Settings = known.Settings, Owner = known.Owner, Keys = known.Keys.Clone(),
        SettingsRevision = known.SettingsRevision, VariableChanges = known.VariableChanges,
    };

    private static (string?, string?) ReceiversOf(GitSettings? settings) =>
        (GitUrl.Parse(GitUrl.WithoutUser(settings?.Url ?? ""))?.Host, settings?.ForgeUrl);

    private static string? FindError(GitSource source, string token)
    {
        var settings = source.Settings;
        if ((SourceRules.FindError(source.Name, settings) ?? RefChoice.FindError(settings.Tags)) is { } error)
            return error;
        if (token.Length > TokenMost || token.Any(c => c is <= ' ' or > '~'))
            return $"the token must be one word of up to {TokenMost} characters";
        if (settings.Previews && (token.Length == 0 || settings.Forge == Forge.None))
            return "previews need the forge's API; give a token with --token-file, and a --forge other than none";
        if (token.Length > 0 && SourceRules.UsesPlainHttp(settings) && !settings.AllowsHttp)
            return "the token would travel without TLS; use https://, or add --allow-http";
        return settings.RootPem.Length == 0 || HasCertificates(settings.RootPem) ? null
            : "ca-file must have certificates in the format PEM, and no private key";
    }

    private static bool HasCertificates(string pem)
    {
        try
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(pem);
            return certificates.Count > 0 && !pem.Contains("PRIVATE KEY", StringComparison.Ordinal);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    // GitLab signs only with a secret of this form, and other forges take any text.
    private static string CreateWebhookSecret() =>
        "whsec_" + Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes));

    private static void MakeDeployKey(GitSource source, GitSecrets secrets, bool wantsRsa = false) =>
        (secrets.DeployKeyPem, source.Keys.DeployKey) =
            wantsRsa || SshKeys.IsRsa(source.Keys.DeployKey) || GitUrl.Parse(source.Settings.Url)!.NeedsRsa
                ? SshKeys.CreateRsa($"orc-{source.Name}") : SshKeys.Create($"orc-{source.Name}");

    private static void AddAgeKey(GitSource source, GitSecrets secrets)
    {
        if (secrets.AgeIdentities.Count >= AgeKeysMost)
            throw Refusals.Precondition(
                $"source {source.Name} has {AgeKeysMost} keys; first run orc git key {source.Name} --retire");
        var (identity, recipient) = AgeKeys.Create();
        secrets.AgeIdentities.Insert(0, identity);
        source.Keys.AgeRecipients.Insert(0, recipient);
    }

    // A deleted key cannot be made again, and it may be the only one that opens a file.
    private static void RetireAgeKeys(GitSource known, GitSource source, GitSecrets secrets, bool isForced)
    {
        if (!isForced && known.ReadRevision != known.SettingsRevision)
            throw Refusals.Precondition($"the repository was not read since the last change of source {known.Name}; "
                + $"run `orc git sync {known.Name}` first, or add --force");
        if (!isForced && known.OldKeyFiles.Count > 0)
            throw Refusals.Precondition($"only an earlier key opens {string.Join(", ", known.OldKeyFiles)}; encrypt "
                + $"these files for {known.Keys.AgeRecipients[0]} and push them, or add --force");
        while (secrets.AgeIdentities.Count > 1)
        {
            secrets.AgeIdentities.RemoveAt(1);
            source.Keys.AgeRecipients.RemoveAt(1);
        }
    }
}

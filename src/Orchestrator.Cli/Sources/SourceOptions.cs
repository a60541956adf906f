using System.CommandLine;
using Google.Protobuf.Collections;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Sources;

/// <summary>The options of <c>orc git add</c> and <c>orc git set</c>. An option that is left out changes nothing, and
/// an empty value removes a setting.</summary>
internal sealed class SourceOptions
{
    private const int FileBytesMost = 24 << 10;

    private readonly Option<string?> _branch = Flag.Text("--branch", "NAME", "follow this branch [the default branch]"),
        _tags = Flag.Text("--tags", "RANGE", "follow the highest tag in a range of versions, such as 1.x"),
        _directory = Flag.Text(
            "--directory", "PATH", "the directory of the compose file, or a pattern such as 'stacks/*' [the top]"),
        _stack = Flag.Text(
            "--stack", "NAME", "name of the stack, or for a pattern the start of each name [that of the directory]"),
        _tokenFile = Flag.Text("--token-file", "FILE", "token for HTTPS and commit statuses; - reads standard input"),
        _user = Flag.Text("--user", "NAME", "user name for the token, if the Git host needs one"),
        _caFile = Flag.Text("--ca-file", "FILE", "CA of the Git host, if it is a private one"),
        _forgeUrl = Flag.Text("--forge-url", "URL", "address of the Git host's pages [that of the repository]"),
        _dashboardUrl = Flag.Text("--dashboard-url", "URL", "address for links in commit statuses [that of a server]"),
        _hostKey = Flag.Text("--host-key", "SHA256:...", "fingerprint that the SSH host must have [any at first]");

    private readonly Option<string[]> _files = Flag.Many("--file", "FILE", "compose file in the stack's directory",
        "-f"),
        _profiles = Flag.Many("--profile", "NAME", "include the services of this profile"),
        _envFiles = Flag.Many("--env-file", "FILE", "file with variables in the stack's directory [.env]"),
        _previewEnvFiles = Flag.Many("--preview-env-file", "FILE", "file with variables for previews [as --env-file]"),
        _previewBots = Flag.Many("--preview-bot", "NAME", "trust the requests of this bot [they count as forks]"),
        _adopt = Flag.Many("--adopt", "STACK", "let the repository take over this stack and its data");

    private readonly Option<long?> _every = Flag.Milliseconds("--every", "time between polls [3m]"),
        _timeout = Flag.Milliseconds("--timeout", "time in which services must be up [5m]");

    private readonly Option<bool> _approve = Flag.Switch("--approve", "each plan waits for `orc git approve`"),
        _repair = Flag.Switch("--repair", "undo changes that were made by hand, except for rollbacks"),
        _rehearse = Flag.Switch("--rehearse", "deploy a commit only if it first works on a copy of the data"),
        _keepFailed = Flag.Switch("--keep-failed", "do not roll back a stack after a commit has failed"),
        _previews = Flag.Switch("--previews", "make a preview for each pull request; it needs a token (beta)"),
        _previewForks = Flag.Switch("--preview-forks", "also for forks, without data and secrets (experimental)"),
        _previewSops = Flag.Switch("--preview-sops", "give SOPS files and variables to requests, except forks"),
        _previewStatuses = Flag.Switch("--preview-statuses", "at GitLab, previews join the request's pipeline"),
        _allowHttp = Flag.Switch("--allow-http", "send the token without TLS");

    private readonly Option<Forge?> _forge =
        Flag.Parsed<Forge?>("--forge", "github|gitlab|gitea|none", "the API for commit statuses [by the host]",
            ParseForge);

    public void AddTo(Command command)
    {
        Option[] all =
        [
            _branch, _tags, _directory, _stack, _files, _profiles, _envFiles, _adopt, _approve, _repair, _keepFailed,
            _rehearse, _every, _timeout, _hostKey, _tokenFile, _user, _caFile, _allowHttp, _forge, _forgeUrl,
            _dashboardUrl, _previews, _previewEnvFiles, _previewSops, _previewForks, _previewBots, _previewStatuses,
        ];
        Array.ForEach(all, command.Add);
    }

    public bool NamesStack(ParseResult parse) => parse.GetValue(_stack) is not null;

    public async Task<SourceRequest> ReadAsync(
        Session session, ParseResult parse, GitSettings known, CancellationToken stop)
    {
        var request = new SourceRequest { Settings = known.Clone(), HostKey = parse.GetValue(_hostKey) ?? "" };
        ReadPlace(parse, request.Settings);
        ReadBehaviour(parse, request.Settings);
        ReadForge(parse, request.Settings);
        ReadPreviews(parse, request.Settings);
        if (parse.GetValue(_tokenFile) is { } file)
            request.Token = file == "-" ? await HiddenLine.ReadAsync(session.Streams, "Token: ", stop)
                : ReadFile(_tokenFile.Name, file).Trim();
        return request;
    }

    private void ReadPlace(ParseResult parse, GitSettings settings)
    {
        if (parse.GetValue(_branch) is not null || parse.GetValue(_tags) is not null)
            (settings.Branch, settings.Tags) = (parse.GetValue(_branch) ?? "", parse.GetValue(_tags) ?? "");
        if (parse.GetValue(_directory) is { } directory)
            settings.Directory = string.Join('/', directory.Split('/').Where(part => part is not ("" or "."))
                .DefaultIfEmpty("."));
        settings.Stack = parse.GetValue(_stack) ?? settings.Stack;
        Replace(settings.Files, parse.GetValue(_files));
        Replace(settings.Profiles, parse.GetValue(_profiles));
        Replace(settings.EnvFiles, parse.GetValue(_envFiles));
        Replace(settings.Adopted, [.. settings.Adopted.Union(parse.GetValue(_adopt) ?? [])]);
    }

    private void ReadBehaviour(ParseResult parse, GitSettings settings)
    {
        settings.IntervalMs = parse.GetValue(_every) ?? settings.IntervalMs;
        settings.TimeoutMs = parse.GetValue(_timeout) ?? settings.TimeoutMs;
        settings.NeedsApproval = Given(parse, _approve) ?? settings.NeedsApproval;
        settings.RepairsDrift = Given(parse, _repair) ?? settings.RepairsDrift;
        settings.Rehearses = Given(parse, _rehearse) ?? settings.Rehearses;
        settings.KeepsFailed = Given(parse, _keepFailed) ?? settings.KeepsFailed;
    }

    private void ReadForge(ParseResult parse, GitSettings settings)
    {
        settings.User = parse.GetValue(_user) ?? settings.User;
        settings.AllowsHttp = Given(parse, _allowHttp) ?? settings.AllowsHttp;
        settings.Forge = parse.GetValue(_forge) ?? settings.Forge;
        settings.ForgeUrl = parse.GetValue(_forgeUrl) ?? settings.ForgeUrl;
        settings.DashboardUrl = parse.GetValue(_dashboardUrl) ?? settings.DashboardUrl;
        settings.RootPem = parse.GetValue(_caFile) is { } file ? ReadFile(_caFile.Name, file) : settings.RootPem;
    }

    private void ReadPreviews(ParseResult parse, GitSettings settings)
    {
        settings.Previews = Given(parse, _previews) ?? settings.Previews;
        settings.PreviewsForks = Given(parse, _previewForks) ?? settings.PreviewsForks;
        settings.PreviewsUseSops = Given(parse, _previewSops) ?? settings.PreviewsUseSops;
        settings.PreviewsPostStatuses = Given(parse, _previewStatuses) ?? settings.PreviewsPostStatuses;
        Replace(settings.PreviewBots, parse.GetValue(_previewBots));
        Replace(settings.PreviewEnvFiles, parse.GetValue(_previewEnvFiles));
    }

    private static bool? Given(ParseResult parse, Option<bool> option) =>
        parse.GetResult(option) is { Implicit: false } ? parse.GetValue(option) : null;

    private static void Replace(RepeatedField<string> list, string[]? given)
    {
        if (given is null or [])
            return;
        list.Clear();
        foreach (var item in given.Where(item => item.Length > 0))
            list.Add(item);
    }

    // The path is not repeated, because people may give the token itself.
    private static string ReadFile(string option, string path)
    {
        if (path.Length == 0)
            return "";
        if (!File.Exists(path))
            throw new RefusedException($"{option} names no file", ExitCode.Usage);
        using var reader = new StreamReader(path);
        var text = new char[FileBytesMost + 1];
        return reader.ReadBlock(text) is > 0 and <= FileBytesMost and var length ? new string(text, 0, length)
            : throw new RefusedException(
                $"{option}: the file must have 1 byte to {Amount.Bytes(FileBytesMost)}", ExitCode.Usage);
    }

    private static Forge? ParseForge(string text) => text switch
    {
        "github" => Forge.Github,
        "gitlab" => Forge.Gitlab,
        "gitea" or "forgejo" => Forge.Gitea,
        "none" => Forge.None,
        "" => Forge.Unknown,
        _ => throw new FormatException("expected github, gitlab, gitea or none"),
    };
}

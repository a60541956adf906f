using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose config</c>. It needs a server only to look up digests.</summary>
internal sealed class ConfigCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions();
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these and their dependencies [all]");
    private readonly Option<bool> _quiet = Flag.Switch("--quiet", "only check the files and print nothing", "-q");
    private readonly Option<string?> _format = Flag.Text("--format", "yaml|json", "the format [yaml]");
    private readonly Option<string?> _hash = Flag.Text("--hash", "SERVICE,...", "print a hash of each service [*]");
    private readonly Option<bool> _environment = Flag.Switch("--environment", "print the values of all variables");
    private readonly Option<bool> _variables = Flag.Switch("--variables", "list the variables that the files use");
    private readonly Option<bool> _models = Flag.Switch("--models", "print the names of the models");
    private readonly Option<bool> _unchecked = Flag.Switch("--no-consistency", "do not check the values");
    private readonly Option<bool> _literal = Flag.Switch("--no-interpolate", "do not expand variables");
    private readonly Option<bool> _short = Flag.Switch("--no-normalize", "keep the short forms in JSON, too");
    private readonly Option<bool> _relative = Flag.Switch("--no-path-resolution", "keep relative paths");
    private readonly Option<bool> _envFiles = Flag.Switch("--no-env-resolution", "keep env_file");
    private readonly Option<bool> _pins = Flag.Switch("--resolve-image-digests", "add the digest to each image");
    private readonly Option<bool> _locks = Flag.Switch("--lock-image-digests", "print an override file with digests");

    private readonly Option<string?> _output = Flag.Text(
        "--output", "FILE|json", "write to this file; json prints the stack as it is sent to servers", "-o");

    private readonly Dictionary<Option<bool>, Names> _lists =
        new Dictionary<Option<bool>, Names>
        {
            [Flag.Switch("--services", "print the names of the services")] = (files, services) =>
                services.Select(service => service.Name).Intersect(files.Document!.Services),
            [Flag.Switch("--images", "print the images")] = (_, services) =>
                services.Select(service => service.Container.Image).Distinct(),
            [Flag.Switch("--volumes", "print the names of the volumes")] = (files, _) =>
                files.Spec!.Volumes.Select(volume => volume.Name),
            [Flag.Switch("--networks", "print the names of the networks")] = (files, _) =>
                files.Spec!.Networks.Select(network => network.Name),
            [Flag.Switch("--profiles", "print all profiles")] = (files, _) => files.Document!.Profiles,
        };

    private delegate IEnumerable<string> Names(ComposeResult files, IEnumerable<ServiceSpec> services);

    public static Command Create(Shell shell) => new ConfigCommand().Complete(shell);

    private static string Lines(IEnumerable<string> lines) => string.Concat(lines.Select(line => $"{line}\n"));

    private static string Hash(ServiceSpec service)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true) { Deterministic = true })
            service.WriteTo(output);
        return Convert.ToHexStringLower(SHA256.HashData(bytes.ToArray()));
    }

    private Command Complete(Shell shell)
    {
        var command = new Command("config", "Print the merged compose file with all variables expanded") { _services };
        _format.AcceptOnlyFromAmong("yaml", "json");
        _hash.Arity = ArgumentArity.ZeroOrOne;
        _compose.AddTo(command);
        Option[] options =
        [
            _quiet, _format, _output, .. _lists.Keys, _models, _hash, _environment, _variables, _unchecked, _literal,
            _short, _relative, _envFiles, _pins, _locks,
        ];
        foreach (var option in options)
            command.Add(option);
        return shell.On(command, RunAsync, parse => parse.GetValue(_output) == "json");
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var text = PrintUnread(session, parse) ?? await PrintAsync(session, parse, stop);
        if (parse.GetValue(_quiet))
            return ExitCode.Done;
        if (parse.GetValue(_output) is { } file and not ("json" or "table" or "-"))
            await File.WriteAllTextAsync(Path.Combine(session.Directory ?? "", file), text, stop);
        else
            session.Out.Write(text);
        return ExitCode.Done;
    }

    /// <summary>Returns the forms for which the values need not be valid, or null if another one is asked.</summary>
    private string? PrintUnread(Session session, ParseResult parse)
    {
        ComposeDocument Merge(bool isLiteral) =>
            _compose.Merge(session, parse, parse.GetValue(_services) ?? [], isLiteral);
        if (parse.GetValue(_variables))
            return PrintVariables(Merge(isLiteral: true), parse.GetValue(_format));
        if (parse.GetValue(_environment))
            return Lines(RowFacts.PairsOf(Merge(isLiteral: true).Variables));
        if (parse.GetValue(_models))
            return Lines(Merge(isLiteral: false).NamesIn("models"));
        if (!(parse.GetValue(_literal) || parse.GetValue(_unchecked)) || _lists.Keys.Any(parse.GetValue)
            || parse.GetResult(_hash) is not null || parse.GetValue(_pins) || parse.GetValue(_locks))
            return null;
        var (files, named) = (Merge(parse.GetValue(_literal)), parse.GetValue(_services) ?? []);
        ServiceChoice.Check([.. files.Services], named);
        return Print(parse, files, new PrintedForm { Services = named is [] ? null : named, KeepsEnvFiles = true });
    }

    private async Task<string> PrintAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var hashed = parse.GetValue(_hash) is [_, ..] list and not "*" ? list.Split(',') : [];
        string[] named = [.. parse.GetValue(_services) ?? [], .. hashed];
        var files = _compose.Read(session, parse, services: named);
        ServiceChoice.Check(files, named);
        var names =
            named is [] ? null : ServiceLinks.Close(files.Spec!.Services, named, withDependencies: hashed is []);
        var services = files.Spec!.Services.Where(service => names?.Contains(service.Name) != false).ToList();
        if (parse.GetResult(_hash) is not null)
            return Lines(services.Select(service => $"{service.Name} {Hash(service)}"));
        if (_lists.Where(each => parse.GetValue(each.Key)).ToList() is [_, ..] asked)
            return Lines(asked.SelectMany(each => each.Value(files, services)));
        if (session.Json)
            return JsonOutput.Text(JsonOutput.Of(files.Spec));
        var digests = parse.GetValue(_pins) || parse.GetValue(_locks) ? await LookUpAsync(session, files, stop) : [];
        return Print(parse, files.Document!, new PrintedForm
        {
            Services = names, Digests = digests, HasOnlyImages = parse.GetValue(_locks),
            KeepsEnvFiles = parse.GetValue(_envFiles),
        });
    }

    // A plan only asks the registries, while a pull would change what the next `up` deploys.
    private static async Task<Dictionary<string, string>> LookUpAsync(
        Session session, ComposeResult files, CancellationToken stop)
    {
        var built = files.Builds.Select(build => build.Service).ToList();
        var images = files.Spec!.Services.ExceptBy(built, service => service.Name).Select(service => new ServiceSpec
        {
            Name = service.Name, Platform = service.Platform, Replicas = 1,
            Container = new ContainerSpec { Image = service.Container.Image },
        });
        var request = new PlanStackRequest
        {
            Spec = new StackSpec { Name = files.Spec.Name, Services = { images } }, Scope = new ApplyScope(),
        };
        var plan = await session.Api.PlanStackAsync(request, cancellationToken: stop);
        return request.Spec.Services.ToDictionary(service => service.Name, service =>
            plan.Images.GetValueOrDefault(service.Name) is [_, ..] image ? image.Split('@')[^1]
                : throw new RefusedException($"service {service.Name}: no registry has {service.Container.Image}"));
    }

    private string Print(ParseResult parse, ComposeDocument files, PrintedForm form)
    {
        form = form with { KeepsPaths = parse.GetValue(_relative), KeepsShortForms = parse.GetValue(_short) };
        return parse.GetValue(_format) == "json" ? JsonOutput.Text(files.ToJson(form)) : files.ToYaml(form);
    }

    private static string PrintVariables(ComposeDocument files, string? format)
    {
        var (table, json) = (new Table("NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"), new JsonObject());
        foreach (var uses in files.Uses.GroupBy(use => use.Name).OrderBy(uses => uses.Key, StringComparer.Ordinal))
        {
            string WordOf(char sign) => uses.FirstOrDefault(use => use.Sign == sign)?.Word ?? "";
            var isRequired = uses.Any(use => use.Sign == '?');
            table.Add(uses.Key, isRequired ? "true" : "false", WordOf('-'), WordOf('+'));
            json[uses.Key] = new JsonObject
            {
                ["Name"] = uses.Key, ["DefaultValue"] = WordOf('-'), ["PresenceValue"] = WordOf('+'),
                ["Required"] = isRequired,
            };
        }
        // JSON is also YAML.
        return format is null ? table.Render(0) : JsonOutput.Text(json);
    }
}

using System.CommandLine;
using Orchestrator.Cli.Options;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Values;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>The words of <c>orc compose run</c> that override the settings of its service.</summary>
internal sealed class RunOptions
{
    private readonly Argument<string[]> _words = new Argument<string[]>("SERVICE [COMMAND]")
    {
        Description = "a service of the file, and a command that replaces its own",
        Arity = ArgumentArity.OneOrMore, CaptureRemainingTokens = true,
    };

    private readonly Option<string?> _entrypoint = Flag.Text("--entrypoint", "WORDS", "replaces the entrypoint");
    private readonly Option<string?> _user = Flag.Text("--user", "USER[:GROUP]", "run as this user", "-u");
    private readonly Option<string?> _directory = Flag.Text("--workdir", "DIR", "run in this directory", "-w");
    private readonly Option<string[]> _variables = Flag.Many("--env", "NAME[=VALUE]", "environment variable", "-e");
    private readonly Option<string[]> _labels = Flag.Many("--label", "NAME=VALUE", "label of the container", "-l");
    private readonly Option<string[]> _mounts = Flag.Many("--volume", "NAME:PATH[:ro]", "mount a volume", "-v");
    private readonly Option<string[]> _files = Flag.Many("--env-from-file", "FILE", "file with environment variables");
    private readonly Option<string[]> _added = Flag.Many("--cap-add", "CAPABILITY", "add a capability");
    private readonly Option<string[]> _dropped = Flag.Many("--cap-drop", "CAPABILITY", "drop a capability");
    private readonly Option<string?> _name = Flag.Text("--name", "NAME", "a name for `orc logs`, `exec` and `cp`");

    public void AddTo(Command command)
    {
        command.Add(_words);
        Option[] options =
            [_entrypoint, _user, _directory, _variables, _files, _labels, _mounts, _added, _dropped, _name];
        foreach (var option in options)
            command.Add(option);
    }

    public string ServiceOf(ParseResult parse) => parse.GetRequiredValue(_words)[0];

    /// <exception cref="RefusedException">A value is invalid.</exception>
    public ContainerSpec Read(ParseResult parse, ComposeResult files)
    {
        var command = parse.GetRequiredValue(_words).Where((word, place) => place > 1 || (place == 1 && word != "--"));
        var container = new ContainerSpec
        {
            Command = { command }, User = parse.GetValue(_user) ?? "", WorkingDir = parse.GetValue(_directory) ?? "",
            Mounts = { Flag.Each(parse, _mounts, text => ReadMount(text, files.Spec!)) },
            CapAdd = { parse.GetValue(_added) ?? [] }, CapDrop = { parse.GetValue(_dropped) ?? [] },
        };
        container.CommandSet = container.Command.Count > 0;
        if (parse.GetValue(_entrypoint) is { } entrypoint)
        {
            container.EntrypointSet = true;
            container.Entrypoint.Add(ShellWords.Split(entrypoint)
                ?? throw new RefusedException("--entrypoint: a quote is not closed", ExitCode.Usage));
        }
        string? Find(string name) => files.Document!.Variables.GetValueOrDefault(name);
        var ofFiles = Flag.Each(parse, _files, path => ReadFile(path, Find)).SelectMany(pairs => pairs);
        foreach (var (name, value) in ofFiles.Concat(ReadPairs(parse, _variables, Find)))
            container.Environment[name] = value;
        foreach (var (name, value) in ReadPairs(parse, _labels, _ => ""))
            container.Labels[name] = value;
        if (parse.GetValue(_name) is { } given)
            container.Labels[ComposeNames.Label] = given;
        return container;
    }

    private static List<(string, string)> ReadFile(string path, Func<string, string?> lookup)
    {
        var (variables, errors) =
            VariableFile.Read(path, file => File.Exists(file) ? File.OpenRead(file) : null, lookup);
        return errors.Count == 0 ? [.. variables.Select(pair => (pair.Key, pair.Value))]
            : throw new RefusedException(string.Join('\n', errors), ExitCode.Usage);
    }

    private static IEnumerable<(string, string)> ReadPairs(
        ParseResult parse, Option<string[]> option, Func<string, string?> usual) =>
        Flag.Each(parse, option, text => FlagValues.Variable(text, usual)).OfType<(string, string)>();

    private static MountSpec ReadMount(string text, StackSpec file)
    {
        if (text.Split(':') is [var source, _, ..]
            && (source is [] or ['.' or '~', ..] || source.IndexOfAny(['/', '\\']) >= 0))
            throw new FormatException(
                "the run is on a node, which does not see this machine's paths; use `orc compose cp`, or redirect the "
                + "input or output of the run");
        var mount = FlagValues.Volume(text);
        if (file.Volumes.FirstOrDefault(volume => volume.Name == mount.Source) is not { ExternalName: "" } declared)
            return new MountSpec(mount)
            {
                Source = file.Volumes.FirstOrDefault(each => each.Name == mount.Source)?.ExternalName ?? mount.Source,
                External = mount.Source.Length > 0,
            };
        return new MountSpec(mount)
        {
            VolumeId = declared.Id, Ephemeral = declared.Ephemeral, Standby = declared.Standby,
            NoBackup = declared.NoBackup, SharedVolume = declared.Shared, DriverOptions = { declared.DriverOptions },
        };
    }
}

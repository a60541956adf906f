using System.CommandLine;
using Orchestrator.Model;

namespace Orchestrator.Cli.Options;

/// <summary>The options for a command in an existing container.</summary>
internal sealed class ExecOptionSet(string where)
{
    private readonly Option<bool> _interactive = Flag.Switch("--interactive", "forward standard input", "-i");
    private readonly Option<bool> _tty = Flag.Switch("--tty", "allocate a terminal", "-t");
    private readonly Option<bool> _noTty =
        Flag.Switch("--no-tty", "forward standard input, and allocate no terminal", "-T", "--no-TTY");
    private readonly Option<bool> _detach = Flag.Switch("--detach", "do not wait for the command", "-d");
    private readonly Option<string?> _user = Flag.Text("--user", "USER[:GROUP]", "run as this user", "-u");
    private readonly Option<string?> _directory = Flag.Text("--workdir", "DIR", "run in this directory", "-w");
    private readonly Option<string[]> _environment = Flag.Many(
        "--env", "NAME[=VALUE]", "environment variable; a name without a value takes the value from here", "-e");
    private readonly Option<string[]> _files = Flag.Many("--env-file", "FILE", "file with environment variables");
    private readonly Argument<string[]> _words = new(where)
    {
        Description = where.StartsWith("SERVICE", StringComparison.Ordinal)
            ? "a service; then the command and its arguments"
            : "container of this machine, or a replica: web.1, STACK/web.1 or the first characters of its "
                + "id; then the command and its arguments",
        Arity = ArgumentArity.OneOrMore,
        CaptureRemainingTokens = true,
    };

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _interactive, _tty, _detach, _user, _directory, _environment, _files })
            command.Add(option);
        command.Add(_noTty);
        command.Add(_words);
    }

    /// <summary>Returns whether the user has said what happens to the input.</summary>
    public bool ChoosesStreams(ParseResult parse) =>
        new[] { _interactive, _tty, _noTty }.Any(option => parse.GetResult(option) is { Implicit: false });

    /// <summary>Reads the options as Docker Compose does: the input is forwarded, and a person gets a terminal.
    /// </summary>
    public ExecStart ReadAsCompose(ParseResult parse, Streams streams)
    {
        var start = Read(parse);
        start.Interactive = !start.Detach
            && (parse.GetResult(_interactive) is not { Implicit: false } || parse.GetValue(_interactive));
        start.Tty = !parse.GetValue(_noTty) && start.Interactive && streams.IsPersonal
            && (start.Tty || parse.GetResult(_tty) is not { Implicit: false });
        return start;
    }

    /// <exception cref="RefusedException">The command is missing, or a variable is invalid.</exception>
    public ExecStart Read(ParseResult parse)
    {
        var words = parse.GetRequiredValue(_words).Where((w, i) => i != 1 || w != "--").ToArray();
        if (words.Length < 2)
            throw new RefusedException(
                $"the command to run in {words[0]} is missing (try: orc exec --help)", ExitCode.Usage);
        var start = new ExecStart
        {
            Replica = words[0],
            Tty = parse.GetValue(_tty) && !parse.GetValue(_noTty),
            Interactive = parse.GetValue(_interactive) || parse.GetValue(_noTty),
            Detach = parse.GetValue(_detach),
            User = parse.GetValue(_user) ?? "",
            WorkingDir = parse.GetValue(_directory) ?? "",
        };
        start.Command.AddRange(words[1..]);
        foreach (var lines in Flag.Each(parse, _files, f => FlagValues.EnvironmentLines(Lines(f), Environment.GetEnvironmentVariable).ToList()))
            foreach (var (name, value) in lines)
                start.Environment[name] = value;
        foreach (var variable in Flag.Each(parse, _environment, t => FlagValues.Variable(t, Environment.GetEnvironmentVariable)))
            if (variable is var (name, value))
                start.Environment[name] = value;
        return start;
    }

    private static string[] Lines(string file) => File.Exists(file) ? File.ReadAllLines(file) : throw new FormatException("there is no such file");
}

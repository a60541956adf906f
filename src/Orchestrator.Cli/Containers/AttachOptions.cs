using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>The options for attaching to a container.</summary>
internal sealed class AttachOptions
{
    private readonly Option<string> _keys = new("--detach-keys")
    {
        Description = "key sequence that detaches [ctrl-p,ctrl-q]",
        HelpName = "KEYS",
        DefaultValueFactory = _ => "ctrl-p,ctrl-q",
    };
    private readonly Option<bool> _proxy = new("--sig-proxy")
    {
        Description = "forward signals to the process [true]",
        DefaultValueFactory = _ => true,
    };

    public void AddTo(Command command)
    {
        command.Add(_keys);
        command.Add(_proxy);
    }

    /// <summary>Creates the connection to a container. <paramref name="shown"/> lists the streams to print, "stdout" or
    /// "stderr". Null means both.</summary>
    public AttachStream Stream(Session session, ParseResult parse, string id, AttachStart start, IReadOnlyList<string>? shown = null)
    {
        start.Name = id;
        try
        {
            return new AttachStream(session, start, DetachKeys.Parse(parse.GetRequiredValue(_keys)), parse.GetValue(_proxy), shown ?? ["stdout", "stderr"]);
        }
        catch (FormatException e)
        {
            throw new RefusedException($"--detach-keys: {e.Message}", ExitCode.Usage);
        }
    }
}

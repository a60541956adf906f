using System.CommandLine;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Completion;

/// <summary>Implements <c>orc completion</c>. Its scripts only ask <c>orc</c>, so they fit every release.</summary>
internal static class CompletionCommand
{
    /// <summary>The first argument of a script's question. The typed words follow it.</summary>
    public const string Question = "__complete";

    private const string Bash = $$"""
        _orc() {
          local words
          read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
          [[ ${COMP_LINE:COMP_POINT-1:1} != ' ' ]] || words+=('')
          mapfile -t COMPREPLY < <(command orc {{Question}} "${words[@]:1}" 2>/dev/null)
        }
        complete -o default -F _orc orc
        """;

    private const string Zsh = $$"""
        #compdef orc
        _orc() {
          local -a found
          found=(${(f)"$(command orc {{Question}} "${(@)words[2,CURRENT]}" 2>/dev/null)"})
          if (( $#found )); then compadd -a found; else _files; fi
        }
        if [[ $funcstack[1] = _orc ]]; then _orc "$@"; else compdef _orc orc; fi
        """;

    private const string Fish = $$"""
        function __orc_complete
          set -l words (commandline -opc)
          set -l last (commandline -ct)
          set -e words[1]
          command orc {{Question}} $words "$last" 2>/dev/null | string match -r '.+'; or __fish_complete_path "$last"
        end
        complete -c orc -f -a '(__orc_complete)'
        """;

    public static Command Create(Shell shell)
    {
        var name = new Argument<string>("bash|zsh|fish") { Description = "your shell" };
        name.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var command = new Command("completion", "Print the script by which a shell completes commands and names");
        command.Add(name);
        return shell.On(command, (session, parse, _) =>
        {
            session.Out.WriteLine(parse.GetValue(name) switch { "bash" => Bash, "zsh" => Zsh, _ => Fish });
            return Task.FromResult(ExitCode.Done);
        });
    }
}

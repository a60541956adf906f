using System.CommandLine;

namespace Orchestrator.Cli.Options;

/// <summary>Adds the flags of Docker and Compose that the help leaves out. They are written such as "--no-color", or
/// "--publish -p=" for a flag with an alias and a value.</summary>
internal static class HiddenFlags
{
    /// <summary>Adds flags that ask for what the command does anyway.</summary>
    public static void Accept(Command command, params string[] flags)
    {
        foreach (var flag in flags)
            command.Add(Create(flag));
    }

    /// <summary>Adds flags that end the command before it changes anything, unless their value is "false".</summary>
    public static void Refuse(Command command, string reason, params string[] flags)
    {
        foreach (var option in flags.Select(Create))
        {
            command.Add(option);
            option.Validators.Add(result =>
            {
                if (result is { Implicit: false, Tokens: not [{ Value: "false" }] })
                    result.AddError($"{option.Name}: {reason}.");
            });
        }
    }

    /// <summary>Adds a switch whose value the command reads.</summary>
    public static Option<bool> AddSwitch(Command command, string flag)
    {
        var option = (Option<bool>)Create(flag);
        command.Add(option);
        return option;
    }

    private static Option Create(string flag)
    {
        var names = flag.TrimEnd('=').Split(' ');
        return flag.EndsWith('=') ? new Option<string[]>(names[0], names[1..]) { Hidden = true }
            : new Option<bool>(names[0], names[1..]) { Hidden = true };
    }
}

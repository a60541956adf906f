namespace Orchestrator.Tests.Deploy;

/// <summary>A directory for a test of a script, with commands that describe another machine to it.</summary>
internal sealed class TestMachine : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-script-");

    public TestMachine()
    {
        Directory.CreateDirectory(PathOf("commands"));
        Variables["PATH"] = $"{PathOf("commands")}:{Environment.GetEnvironmentVariable("PATH")}";
        Variables["HOME"] = PathOf("home");
        Variables["ORC_RELEASES"] = Variables["PREFIX"] = "";
        Pretend();
    }

    public Dictionary<string, string> Variables { get; } = [];

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    public void Pretend(string system = "Linux", string processor = "x86_64", string kernel = "6.1.0-9-amd64") =>
        AddCommand("uname", $"""
            case $1 in -s) echo {system};; -m) echo {processor};; -r) echo {kernel};;
              *) echo {system} {processor};; esac
            """);

    public void AddCommand(string name, string script) => WriteScript($"commands/{name}", script);

    public void WriteScript(string name, string script)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(PathOf(name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>Leaves only the directory /usr/bin in the PATH, without some of its commands.</summary>
    public void Remove(params string[] commands)
    {
        var kept = Directory.CreateDirectory(PathOf("kept")).FullName;
        foreach (var file in Directory.GetFiles("/usr/bin").Where(file => !commands.Contains(Path.GetFileName(file))))
            File.CreateSymbolicLink(Path.Combine(kept, Path.GetFileName(file)), file);
        Variables["PATH"] = $"{PathOf("commands")}:{kept}";
    }

    /// <summary>Makes three small programs whose ELF headers name the architecture, and returns their directory.
    /// </summary>
    public string AddPrograms(string architecture)
    {
        var directory = Directory.CreateDirectory(PathOf(architecture)).FullName;
        foreach (var name in (string[])["orc", "orcd", "orc-runtime"])
        {
            File.Copy("/usr/bin/true", Path.Combine(directory, name));
            using var program = File.OpenWrite(Path.Combine(directory, name));
            program.Position = 18;
            program.WriteByte(architecture == "amd64" ? (byte)0x3e : (byte)0xb7);
        }
        return directory;
    }

    /// <summary>Runs commands in the machine's directory. The variable $root names the source tree.</summary>
    public Task<CommandResult> RunAsync(string script, string input = "") => TestCommands.RunAsync(
        "/bin/sh", ["-ec", $"cd \"$1\"; root=$2; {script}", "sh", _directory.FullName, SourceTree.Root], Variables,
        input);

    public void Dispose() => _directory.Delete(recursive: true);
}

namespace Orchestrator.Engine.Containers;

/// <summary>Finds criu, the program that saves and restores processes.</summary>
public static class Criu
{
    /// <summary>Returns this process' PATH without relative entries, because criu runs in other directories.</summary>
    /// <exception cref="ContainerException">No directory of the PATH has criu.</exception>
    public static string RequireSearchPath()
    {
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Where(directory => directory.StartsWith('/')).ToList();
        return directories.Exists(directory => File.Exists(Path.Combine(directory, "criu")))
            ? string.Join(':', directories)
            : throw new ContainerException(
                "checkpoints need the program criu, which is not on the agent's PATH; install criu 4.1 or later");
    }
}

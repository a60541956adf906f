namespace Orchestrator.Linux;

/// <summary>Sets the score by which the kernel chooses a process to kill when memory runs out.</summary>
public static class OomScore
{
    private const int OfDaemons = -900;

    /// <summary>Lets the kernel kill other programs before this process. Its later children inherit this.</summary>
    /// <param name="process">A process id, or "self".</param>
    /// <returns>False if that is not allowed, as in many containers.</returns>
    public static bool TryProtect(string process = "self")
    {
        try
        {
            FileSystem.WriteText($"/proc/{process}/oom_score_adj", $"{OfDaemons}");
            return true;
        }
        catch (LinuxException)
        {
            return false;
        }
    }
}

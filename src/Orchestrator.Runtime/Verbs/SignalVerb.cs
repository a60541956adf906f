using Orchestrator.Linux;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Verbs;

/// <summary>Runs inside gVisor, and sends a signal to the first process there.</summary>
internal static class SignalVerb
{
    public static int Run(string[] args)
    {
        // On a machine, the first process is its init, which some signals tell to shut down.
        if (Environment.GetCommandLineArgs()[0] != InitSteps.Path)
            throw new UsageException("this command works only in a sandbox");
        if (args is not [var text] || !Signals.TryParse(text, out var signal))
            throw new UsageException("expected one signal");
        return Processes.SignalChild(1, signal) ? 0 : 1;
    }
}

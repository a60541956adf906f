using System.CommandLine;

namespace Orchestrator.Daemon;

/// <summary>The commands of <c>orcd</c>.</summary>
internal static class DaemonCommands
{
    public static RootCommand Create() =>
        new("orcd: the daemon of Orchestrator. A machine runs a server (control plane), an agent (worker), or both.")
        {
            SetupCommands.Init(),
            SetupCommands.Join(),
            SetupCommands.ForSsh(),
            ServerCommand.Create(),
            AgentCommand.Create(),
            DevCommand.Create(),
            LeaveCommand.Create(),
            ContinueAloneCommand.Create(),
            ExamineCommand.Create(),
            HttpCommand.Create(),
            ImagesCommand.Create(),
            WebCommand.Create(),
            WebCommand.Describe(),
            PackCommand.Create(),
            PreemptCommand.Create(),
            RegistryCommand.Create(),
            UpgradeMachineCommand.Create(),
            ReviewReleaseCommand.Create(),
        };
}

using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Runtime.Containers;

/// <summary>
/// Describes the system call that failed while a process started, with the field of config.json that needs the call.
/// </summary>
internal static class FailureText
{
    public static string Describe(Tape tape, TapeFailure failure, IReadOnlyList<string> args)
    {
        var step = tape.Steps[failure.StepIndex];
        if (step.Call is Syscall.execve or Syscall.faccessat or Syscall.execveat)
            return Execution(args[0], failure.Errno);
        var reason = new LinuxException(failure.Errno, $"{step.Call}({string.Join(", ", step.Arguments)})").Message;
        return step.Field.Length == 0 ? reason : $"{step.Field}: {reason}";
    }

    /// <summary>
    /// Describes why a command could not be executed, in runc's words. Docker derives the exit code from them: 127 for
    /// a missing command, and 126 for a command that cannot run.
    /// </summary>
    public static string Execution(string command, int errno) => errno switch
    {
        Errno.ENOENT or Errno.ENOTDIR when !command.Contains('/', StringComparison.Ordinal) => $"exec: \"{command}\": executable file not found in $PATH",
        Errno.ENOENT => $"exec: \"{command}\": no such file or directory",
        Errno.EACCES => $"exec: \"{command}\": permission denied",
        Errno.ENOEXEC => $"exec: \"{command}\": exec format error",
        _ => new LinuxException(errno, $"exec: \"{command}\"").Message,
    };
}

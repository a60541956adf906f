using Orchestrator.Oci;

namespace Orchestrator.Engine.Containers;

/// <summary>Chooses the exit code for a container that could not be started. It follows from the runtime's message, and
/// is the code that Docker and a shell use.</summary>
public static class StartFailure
{
    private const int NotFound = 127, CannotRun = 126;

    /// <summary>The exit code if the container could not be started, and its program is not the cause. Docker uses the
    /// same code.</summary>
    public const int Refused = 125;

    /// <summary>Returns the name of an image's platform if it is for another processor, and else null.</summary>
    internal static string? FindForeign(Platform image) =>
        image.Architecture is "" or "unknown" || image.Architecture == Platform.Current.Architecture ? null
            : $"{image}";

    /// <summary>Names the cause if the kernel has refused a program of another processor. Such a start is tried at all
    /// because the operator may have installed an emulator.</summary>
    internal static string Explain(string message, string? foreignPlatform) => foreignPlatform is null ? message
        : message.Replace(
            "exec format error",
            $"the image is for {foreignPlatform}, but this machine is {Platform.Current}; use a machine of that "
                + $"platform or an image for {Platform.Current}, or install an emulator with binfmt_misc",
            StringComparison.Ordinal);

    public static int ExitCode(string message)
    {
        if (!message.Contains("exec: \"", StringComparison.Ordinal))
            return Refused;
        return message.Contains("not found in $PATH", StringComparison.Ordinal) || message.Contains("no such file or directory", StringComparison.Ordinal) ? NotFound : CannotRun;
    }
}

using Microsoft.Win32.SafeHandles;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Transport;

namespace Orchestrator.Agent;

/// <summary>Locks an agent's directories, so that only one process uses them.</summary>
internal static class DataDirectoryLock
{
    private const int Format = 1;

    /// <exception cref="JoinException">Another agent uses the directory, or a newer release has used it.</exception>
    public static SafeFileHandle Take(AgentOptions options)
    {
        Directory.CreateDirectory(options.DataDirectory);
        Directory.CreateDirectory(options.RunDirectory);
        // Do not open the file with FileStream, because .NET would lock it, too. A second agent would then get .NET's
        // error instead of the message below.
        var path = Path.Combine(options.DataDirectory, "agent.lock");
        var file = FileSystem.Open(path, OpenFlags.ReadWrite | OpenFlags.Create, 0x180);
        try
        {
            if (!FileSystem.TryLock(file))
                throw new JoinException($"another agent uses {options.DataDirectory}", isFinal: true);
            DirectoryFormat.Claim(options.DataDirectory, Format);
            return file;
        }
        catch (InvalidDataException e)
        {
            file.Dispose();
            throw new JoinException(e.Message, isFinal: true);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}

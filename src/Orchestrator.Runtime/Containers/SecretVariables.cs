using System.Text;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Containers;

/// <summary>Reads the <see cref="SecretVariableFile"/> of a container. Only containers of the keeper may name one,
/// because other engines pass on the annotations of strangers.</summary>
internal static class SecretVariables
{
    public static RuntimeConfig AddTo(RuntimeConfig config)
    {
        if (FindFile(config) is not { } file || config.Process is not { } process)
            return config;
        var secret = Encoding.UTF8.GetString(FileSystem.ReadAll(file))
            .Split('\0', StringSplitOptions.RemoveEmptyEntries);
        return config with { Process = process with { Env = [.. process.Env.Where(IsKept), .. secret] } };

        bool IsKept(string plain) => !Array.Exists(secret, entry => NameOf(entry) == NameOf(plain));
    }

    /// <summary>Returns an unused path in memory for the root of a sandbox, or null if any place will do. gVisor writes
    /// all variables into its state.</summary>
    public static string? ClearSandboxPath(RuntimeConfig config)
    {
        if (FindFile(config) is not { } file)
            return null;
        var path = file + ".sandbox";
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        return path;
    }

    private static string? FindFile(RuntimeConfig config) =>
        config.Annotations.GetValueOrDefault(SecretVariableFile.Annotation);

    private static string NameOf(string entry) => entry.Split('=', 2)[0];
}

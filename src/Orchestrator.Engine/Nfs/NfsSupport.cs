namespace Orchestrator.Engine.Nfs;

/// <summary>Finds out whether the kernel can serve and mount NFS 4. It loads no module, because most machines will
/// never need one.</summary>
public static class NfsSupport
{
    public static bool IsHere()
    {
        var modules = $"/lib/modules/{File.ReadAllText("/proc/sys/kernel/osrelease").Trim()}/modules.dep";
        return IsIn(File.ReadAllLines("/proc/filesystems"), File.Exists(modules) ? File.ReadAllLines(modules) : []);
    }

    /// <param name="fileSystems">The lines of /proc/filesystems.</param>
    /// <param name="modules">The lines of modules.dep.</param>
    public static bool IsIn(string[] fileSystems, string[] modules)
    {
        bool Has(string fileSystem, string module) => fileSystems.Any(line => line.Split('\t')[^1] == fileSystem)
            || modules.Any(line => line.Split(':')[0].Contains($"/{module}.ko", StringComparison.Ordinal));
        return Has("nfsd", "nfsd") && Has("nfs4", "nfsv4");
    }
}

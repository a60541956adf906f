using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Copies, measures and deletes directories with their content.</summary>
public static class FileTree
{
    /// <summary>Copies a directory of an image with owners and modes. The copy is empty if the image does not have the
    /// directory.</summary>
    public static void CopyDirectory(LayerView image, string imagePath, string target)
    {
        Directory.CreateDirectory(target);
        if (image.Find(imagePath) is not { } source || FileSystem.Status(source) is not { Kind: FileKind.Directory } status)
            return;
        foreach (var (name, file) in image.Children(imagePath))
            Copy(image, $"{imagePath}/{name}", file, Path.Combine(target, name));
        Own(target, status);
    }

    /// <summary>Copies a file or directory that no program changes, with its owners and modes.</summary>
    public static void Copy(string source, string target) => Copy(new LayerView([source]), "/", source, target);

    /// <summary>Returns the total size of the files in a directory, or that of a single file.</summary>
    public static long SizeBytes(string directory) =>
        !Directory.Exists(directory) ? (long)(FileSystem.Status(directory)?.Size ?? 0)
        : Directory.EnumerateFiles(directory, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = true })
            .Sum(f => (long)(FileSystem.Status(f)?.Size ?? 0));

    /// <summary>Deletes a directory with its content. Does nothing if it does not exist.</summary>
    /// <exception cref="IOException">A part of it stays.</exception>
    public static void Delete(string directory)
    {
        if (!Directory.Exists(directory))
            return;
        try
        {
            Directory.Delete(directory, recursive: true);
        }
        catch (IOException)
        {
            // .NET cannot delete files whose names are not UTF-8, and a container may have created such files. So use
            // rm.
            PoolTool.Run("rm", "-rf", "--", directory);
        }
    }

    /// <summary>Deletes a directory that nothing uses any more. A failure is only logged, because the caller's own
    /// result matters more.</summary>
    public static void DeleteLeftover(string directory)
    {
        try
        {
            Delete(directory);
        }
        catch (IOException e)
        {
            BackgroundWork.Report(e);
        }
    }

    private static void Copy(LayerView image, string imagePath, string file, string target)
    {
        var status = FileSystem.Status(file)!.Value;
        switch (status.Kind)
        {
            case FileKind.Directory:
                CopyDirectory(image, imagePath, target);
                break;
            case FileKind.SymbolicLink:
                FileSystem.MakeSymbolicLink(new FileInfo(file).LinkTarget!, target);
                FileSystem.ChangeOwner(target, status.Uid, status.Gid);
                break;
            case FileKind.Regular:
                File.Copy(file, target);
                Own(target, status);
                break;
            default:
                FileSystem.MakeNode(target, status.Kind, status.Permissions, status.DeviceOfNode);
                Own(target, status);
                break;
        }
    }

    // Sets the owner and the mode of a file. The owner must be set first, because changing it clears the set-uid and
    // set-gid bits.
    private static void Own(string target, FileStatus status)
    {
        FileSystem.ChangeOwner(target, status.Uid, status.Gid);
        FileSystem.ChangeMode(target, status.Permissions);
    }
}

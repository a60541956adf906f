using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Runs <c>orc-runtime</c> as pid 1 of a container that asks for an init process. The program is mounted read-only at
/// /dev/init, and starts the container's command.
/// </summary>
internal static class InitSteps
{
    public const string Path = "/dev/init";
    private const string Field = $"annotations[{RuntimeAnnotations.Init}]";

    public static bool IsAskedFor(RuntimeConfig config) =>
        config.Annotations.TryGetValue(RuntimeAnnotations.Init, out var value) && value switch
        {
            "true" => true,
            "false" => false,
            _ => throw new RuntimeConfigException(Field, $"\"{value}\" is not a boolean; expected true or false"),
        };

    public static IReadOnlyList<string> Arguments(IReadOnlyList<string> command) =>
        ["init", OwnVerbs.Init, "--", .. command];

    /// <summary>Opens the program, which may be in a directory that only the host's root can enter.</summary>
    public static Step Open(Tape tape, string program)
    {
        var tree = tape.Add(Field, Syscall.open_tree, HereDirectory, program, OpenTree(recursive: false));
        tape.Add(Field, Syscall.mount_setattr, tree, "", EmptyPath,
            MountAttributes(new MountAttributes(MountAttributeFlags.ReadOnly | MountAttributeFlags.NoSetId, 0, MountFlags.Private)), MountAttributesSize);
        return tree;
    }

    public static void Mount(RootDirectory root, Step tree) => root.Attach(tree, Path, isDirectory: false, Field);
}

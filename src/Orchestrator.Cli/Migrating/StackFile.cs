using System.Text;

namespace Orchestrator.Cli.Migrating;

/// <summary>A file in the directory of a stack.</summary>
internal sealed record StackFile(byte[] Content, uint Mode = StackFile.UsualMode)
{
    private const uint UsualMode = 0x1a4;

    public static StackFile Of(string text) => new StackFile(Encoding.UTF8.GetBytes(text));
}

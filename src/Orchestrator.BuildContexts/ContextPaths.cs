using System.Text;
using Orchestrator.Display;

namespace Orchestrator.BuildContexts;

public static class ContextPaths
{
    /// <summary>Returns a path for messages. Its bytes need not be text.</summary>
    public static string Shown(byte[] path) => Text.OneLine(Encoding.UTF8.GetString(path));
}

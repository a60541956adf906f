using System.Diagnostics;
using System.Globalization;

namespace Orchestrator.Conformance;

/// <summary>A process with its own namespaces that containers can join.</summary>
internal sealed class Holder : IDisposable
{
    private readonly Process _unshare;

    /// <param name="options">The options of unshare(1).</param>
    public Holder(params string[] options)
    {
        _unshare = Process.Start("unshare", [.. options, "--kill-child", "sleep", "1000"]);
        Wait.Until(() => (Pid = Find()) != 0, "a process in new namespaces");
    }

    public int Pid { get; private set; }

    public string Path(string ns) => $"/proc/{Pid}/ns/{ns}";

    public void Dispose()
    {
        _unshare.Kill(entireProcessTree: true);
        _unshare.WaitForExit();
        _unshare.Dispose();
    }

    // Returns the pid of sleep, or 0 if it has not started yet. With --fork, sleep is a child of unshare.
    private int Find()
    {
        var children = File.ReadAllText($"/proc/{_unshare.Id}/task/{_unshare.Id}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var pid = children.Length == 0 ? _unshare.Id : int.Parse(children[0], CultureInfo.InvariantCulture);
        return File.ReadAllText($"/proc/{pid}/cmdline").StartsWith("sleep", StringComparison.Ordinal) ? pid : 0;
    }
}

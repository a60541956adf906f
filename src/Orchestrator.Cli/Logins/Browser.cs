using System.ComponentModel;
using System.Diagnostics;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Logins;

internal static class Browser
{
    /// <summary>Opens a page for a person at a terminal. The caller also prints the address, because a machine may have
    /// no browser.</summary>
    public static void Open(Session session, string url)
    {
        if (!session.Streams.Terminal || !Uri.TryCreate(url, UriKind.Absolute, out var page)
            || page.Scheme is not ("http" or "https"))
            return;
        try
        {
            Process.Start(new ProcessStartInfo(page.AbsoluteUri) { UseShellExecute = true })?.Dispose();
        }
        catch (Win32Exception)
        {
            session.Error.WriteLine("no browser could be started; open the address yourself");
        }
    }
}

using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Shows the progress of a build. This base class shows nothing, as `--progress quiet` demands.</summary>
internal class BuildView : IDisposable
{
    public virtual void Show(BuildOutput output)
    {
    }

    public virtual void Dispose() => GC.SuppressFinalize(this);

    /// <param name="kind">auto, plain, tty, quiet or rawjson.</param>
    public static BuildView Of(Session session, string kind) => kind switch
    {
        "quiet" => new BuildView(),
        "rawjson" => new JsonBuildView(session.Error),
        "tty" => new TerminalBuildView(session),
        "plain" => new PlainBuildView(session.Error),
        _ => session.Streams.Terminal ? new TerminalBuildView(session) : new PlainBuildView(session.Error),
    };
}

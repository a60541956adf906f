namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>The way to a Docker host.</summary>
internal interface IHostLink : IDisposable
{
    /// <summary>Carries the calls of the Docker Engine API.</summary>
    HttpMessageHandler Handler { get; }

    /// <summary>Returns why the last connection has ended, or an empty text.</summary>
    string FindFailure();

    /// <summary>Returns the output of a script of this program.</summary>
    string Run(string script, string input, CancellationToken cancellation);
}

using System.CommandLine;

namespace Orchestrator.Cli;

/// <summary>The name of a file that a command writes. Scripts may begin it with one dash, because it need not exist.
/// </summary>
internal sealed class NewFileArgument(string name) : Argument<string>(name);

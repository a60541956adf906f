using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Checkouts;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Hosting;
using Orchestrator.Model.Sources;
using Orchestrator.Transport;
using Orchestrator.Units;

// Hide values in this program's own command line, such as that of `orc exec -e PASSWORD=...`. Every user of the machine
// can list the arguments of running programs.
if (OperatingSystem.IsLinux() && args.Any(a => a.Contains('=', StringComparison.Ordinal)))
    HiddenArguments.Hide((_, argument) => HiddenArguments.AfterName(argument));

if (SystemRules.Current.TlsSwitch is { } tlsSwitch)
    AppContext.SetSwitch(tlsSwitch, true);

if (OperatingSystem.IsLinux() && args is [StepProtocol.Command])
    return await SourceStep.RunAsync(Streams.OfProcess(), CommandTree.RunAsync);

using var keys = ImportedKeys.OfProcess;
return await new Shell(Streams.OfProcess(), ClusterConnection.Open).RunAsync(args);

// A cable with the faults of a real link, for kernels without netem. `lab.sh link` starts it, and lists the settings.
//   Orchestrator.Link NETWORK-DEVICE HOST-DEVICE FIFO
using Orchestrator.Link;

var (network, host) = (new Tap(args[0]), new Tap(args[1]));
var (up, down) = (new Direction(host, network, seed: 1), new Direction(network, host, seed: 2));
var settings = new Settings();
up.Start();
down.Start();

// The FIFO is also opened for writing, so that it has no end when a writer leaves.
using var lines = new StreamReader(new FileStream(args[2], FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite));
while (lines.ReadLine() is { } line)
{
    foreach (var word in line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        settings = settings.With(word);
    up.Faults = settings.ForRate(settings.UpKbit);
    down.Faults = settings.ForRate(settings.DownKbit);
}

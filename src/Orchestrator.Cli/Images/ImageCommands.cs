using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Registries;
using Orchestrator.Cli.Terminal;
using Orchestrator.Compose.Values;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Registry;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc image` for images of this machine. `orc image import` and `orc image push` can also read an
/// archive and upload it to a registry. They then need neither a cluster nor an agent.</summary>
internal static class ImageCommands
{
    private static readonly Option<string[]> s_insecure = new("--insecure-registry")
    {
        Description = "use plain HTTP with this registry; loopback addresses always use it",
        HelpName = "HOST[:PORT]",
    };

    public static Command Create(Shell shell)
    {
        var command = new Command("image", "Manage images of this machine, push them, and update those of services")
        {
            BuildCommand.Create(shell), Import(shell), Push(shell), UpdateCommands.Outdated(shell),
            UpdateCommands.Update(shell),
        };
        foreach (var local in LocalImageCommands.All(shell))
            command.Add(local);
        return command;
    }

    private static Command Import(Shell shell)
    {
        var tar = new Argument<string>("ROOTFS")
        {
            Description = "tar archive of a root file system: plain, gzip or zstd",
        };
        var target = Target();
        var configuration = new ImageConfigurationOptions();
        var command = new Command("import", "Create an image from a root file system and push it to its registry")
            { tar, target, s_insecure };
        configuration.AddTo(command);
        return shell.On(command, (session, parse, cancellation) =>
            PublishAsync(session, parse, parse.GetRequiredValue(target), async (publisher, reference, progress) =>
            {
                var path = Existing(parse.GetRequiredValue(tar));
                var options = configuration.Read(parse);
                return (await publisher.ImportAsync([path], reference, options, progress, cancellation), []);
            }));
    }

    public static Command Push(Shell shell)
    {
        var source = new Argument<string>("IMAGE")
        {
            Description = "image of this machine, or an archive (from `docker save`, or a tar of an OCI layout)",
        };
        var target = new Argument<string?>("REFERENCE")
        {
            Description = "target for an archive: REGISTRY/REPOSITORY:TAG",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var platform = Flag.Platform("fail if the image of this machine is for another platform");
        return shell.On(
            new Command("push", "Push an image to its registry") { source, target, platform, s_insecure },
            (session, parse, cancellation) => parse.GetValue(target) is { } reference
                ? PublishAsync(session, parse, reference, async (publisher, to, progress) =>
                {
                    var path = Existing(parse.GetRequiredValue(source));
                    var pushed = await publisher.PushArchiveAsync(path, to, progress, cancellation);
                    return (pushed.Top.Digest, pushed.LeftOut);
                })
                : PushStoredAsync(
                    session, parse, parse.GetRequiredValue(source), parse.GetValue(platform), cancellation));
    }

    private static async Task<int> PushStoredAsync(
        Session session, ParseResult parse, string name, string? platform, CancellationToken cancellation)
    {
        var reference = Parse(name);
        var request = new PushImageRequest
        {
            Reference = reference.ToString(),
            Platform = platform ?? "",
            Insecure = (parse.GetValue(s_insecure) ?? []).Contains(reference.Registry),
        };
        return Show(
            session, reference, await StoredImagePush.RunAsync(session, request, !session.Json, cancellation));
    }

    private static async Task<int> PublishAsync(
        Session session, ParseResult parse, string target,
        Func<ImagePublisher, ImageReference, IProgress<PushProgress>?,
            Task<(Digest Digest, IReadOnlyList<Platform> LeftOut)>> publish)
    {
        var reference = Parse(target);
        using var registry = new RegistryClient(new RegistryOptions
        {
            InsecureRegistries = (parse.GetValue(s_insecure) ?? []).ToHashSet(),
            FindCredentials = DockerCredentials.Of(session).FindAsync,
        });
        var progress = new LayerBars(session);
        try
        {
            var (digest, leftOut) = await publish(
                new ImagePublisher(registry), reference, session.Json ? null : new Uploads(progress));
            progress.End();
            if (leftOut.Count > 0)
                session.Error.WriteLine(
                    $"orc: the archive lacks the image for {string.Join(", ", leftOut)}, so the pushed image does not "
                    + "run there");
            return Show(session, reference, digest.ToString());
        }
        catch (RegistryException e)
        {
            throw new RefusedException(e.Message);
        }
        catch (FormatException e)
        {
            throw new RefusedException(e.Message, ExitCode.Usage);
        }
    }

    private static int Show(Session session, ImageReference reference, string digest)
    {
        session.Out.Write(session.Json
            ? JsonOutput.Text(new JsonObject { ["image"] = reference.ToString(), ["digest"] = digest })
            : $"{reference} {digest}\n");
        return ExitCode.Done;
    }

    private static ImageReference Parse(string text) => ImageReference.TryParse(text, out var reference, out var error)
        ? reference : throw new RefusedException(error, ExitCode.Usage);

    private static LayerProgress Uploading(PushProgress progress) => new()
    {
        Layer = progress.What,
        Stage = progress.Bytes < progress.Total ? "uploading" : "done",
        Bytes = progress.Bytes,
        Total = progress.Total,
    };

    private static Argument<string> Target() => new("REFERENCE") { Description = "target: REGISTRY/REPOSITORY:TAG" };

    internal static string Existing(string path) =>
        File.Exists(path) ? path : throw new RefusedException($"there is no file {path}", ExitCode.Usage);

    private sealed class Uploads(LayerBars bars) : IProgress<PushProgress>
    {
        public void Report(PushProgress value) => bars.Show(Uploading(value));
    }

    /// <summary>The options for the configuration of an imported image.</summary>
    private sealed class ImageConfigurationOptions
    {
        private readonly Option<string?> _cmd = new("--cmd")
        {
            Description = "default command, split into words like in a shell",
            HelpName = "COMMAND",
        };
        private readonly Option<string?> _entrypoint = new("--entrypoint")
        {
            Description = "entrypoint, split into words like in a shell",
            HelpName = "COMMAND",
        };
        private readonly Option<string[]> _environment = new("--env", "-e") { Description = "environment variable", HelpName = "NAME=VALUE" };
        private readonly Option<string?> _user = new("--user", "-u")
        {
            Description = "user and optional group: USER[:GROUP]",
            HelpName = "USER",
        };
        private readonly Option<string?> _workingDirectory = new("--workdir", "-w") { Description = "working directory", HelpName = "DIR" };
        private readonly Option<string?> _stopSignal = new("--stop-signal")
        {
            Description = "signal that stops the container",
            HelpName = "SIGNAL",
        };
        private readonly Option<string[]> _expose = new("--expose")
        {
            Description = "port on which the program listens",
            HelpName = "PORT[/udp]",
        };
        private readonly Option<string[]> _volumes = new("--volume")
        {
            Description = "directory with data, as a volume",
            HelpName = "DIR",
        };
        private readonly Option<string[]> _labels = new("--label") { Description = "label of the image", HelpName = "NAME=VALUE" };
        private readonly Option<string?> _platform = new("--platform")
        {
            Description = "platform of the image [this machine's]",
            HelpName = "OS/ARCH",
        };

        public void AddTo(Command command)
        {
            foreach (var option in new Option[] { _cmd, _entrypoint, _environment, _user, _workingDirectory, _stopSignal, _expose, _volumes, _labels, _platform })
                command.Add(option);
        }

        public ImportOptions Read(ParseResult parse) => new()
        {
            Cmd = Words(parse.GetValue(_cmd)),
            Entrypoint = Words(parse.GetValue(_entrypoint)),
            Env = parse.GetValue(_environment) ?? [],
            User = parse.GetValue(_user),
            WorkingDir = parse.GetValue(_workingDirectory),
            StopSignal = parse.GetValue(_stopSignal),
            ExposedPorts = parse.GetValue(_expose) ?? [],
            Volumes = parse.GetValue(_volumes) ?? [],
            Labels = (parse.GetValue(_labels) ?? []).Select(l => l.Split('=', 2)).ToDictionary(l => l[0], l => l.ElementAtOrDefault(1) ?? ""),
            Platform = parse.GetValue(_platform) is { } platform ? Platform.Parse(platform) : Platform.Current,
        };

        private static IReadOnlyList<string>? Words(string? line) => line is null ? null
            : ShellWords.Split(line) ?? throw new RefusedException($"got \"{line}\"; expected a command line in which every quote is closed", ExitCode.Usage);
    }
}

using System.Text;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs each command of the guides against a real cluster. A file in <c>integration/guides/</c>
/// prepares the things that a guide's reader has.</summary>
[Slow(Part.Manual)]
public sealed partial class GuideTests(Lab lab) : LabTest
{
    private const string Host = "agent1", Stack = "shop";

    private static readonly string s_preparations = Path.Combine(SourceTree.Root, "integration/guides");

    public static TheoryData<string> Guides { get; } =
    [
        .. Manual.Pages.Where(IsGuideOrItsReference)
            .Where(p => Manual.Examples.Any(e => e.File == p && e.Language == "sh")),
    ];

    [Theory]
    [MemberData(nameof(Guides))]
    public async Task The_commands_of_a_guide_succeed(string page)
    {
        var guide = Path.GetFileNameWithoutExtension(page);
        if (guide == "delivery")
            _ = CondaPrograms.Gitea;
        if (guide == "vaults")
            _ = (CondaPrograms.Vault, CondaPrograms.Sops);
        var machine = MachineFor(guide);
        var home = Path.Combine(lab.Directory, machine, Name);
        var files = Directory.CreateDirectory(Path.Combine(lab.Directory, "guides", Name, Stack)).Parent!.FullName;
        Directory.CreateDirectory(Path.Combine(lab.Directory, machine));
        File.Copy(Lab.ImageFile("busybox"), Path.Combine(files, "busybox.tar"));
        File.Copy(Path.Combine(lab.Laptop, "admin.json"), Path.Combine(files, "context.json"));
        File.WriteAllText(Path.Combine(files, "guide.sh"), ScriptOf(page, home));
        await lab.CopyToAsync(machine, files);

        (await lab.ScriptAsync("run", machine, "timeout", "180", "bash", Path.Combine(home, "guide.sh"))).Succeeded();
    }

    private static bool IsGuideOrItsReference(string page) =>
        Path.GetDirectoryName(page) is "docs/guides" or "docs/reference"
        && Manual.Pages.Contains($"docs/guides/{Path.GetFileName(page)}");

    private static string MachineFor(string guide) => guide switch
    {
        "build" or "images" or "one-machine" or "registry" => Host,
        // These guides restart an agent, or start a server of their own, so their shells must see the lab.
        "networks" or "alerts" or "delivery" or "vaults" => "client",
        _ => "laptop",
    };

    private string ScriptOf(string page, string home)
    {
        var script = new StringBuilder($"""
            cd {home}/{Stack}
            export PATH={SourceTree.Programs}:$PATH REGISTRY={Lab.Registry}
            export ORC_CONTEXT={home}/context.json ORC_ENGINE={Path.GetDirectoryName(home)}/run/engine.sock
            export BUSYBOX={home}/busybox.tar IMAGE={home}/image.tar
            export HOME={home}/{Stack} DOCKER_CONFIG={home}/docker
            export LAB={Lab.Script} DIRECTORY={lab.Directory}

            """);
        script.Append(File.ReadAllText(Path.Combine(s_preparations, "common.sh")));
        var own = Path.Combine(s_preparations, Path.GetFileNameWithoutExtension(page) + ".sh");
        if (File.Exists(own))
            script.Append(File.ReadAllText(own));
        script.Append("make_images\n");
        foreach (var example in Manual.ExamplesOf(page, InLab(Manual.Read(page))))
            if (example.Language == "yaml")
                script.Append($"cat >compose.yaml <<'END_OF_FILE'\n{example.Text}\nEND_OF_FILE\n");
            else if (example.Language == "sh")
                foreach (var (line, text) in example.Lines)
                    script.Append($"step {page}:{line} '{text.Replace("'", "'\\''", StringComparison.Ordinal)}'\n");
        return script.ToString();
    }

    // The lab has other names of nodes, and its own registry instead of the public ones.
    private static string InLab(string text) =>
        PublicImage().Replace(PublicRegistry().Replace(text, Lab.Registry), $"{Lab.Registry}/$0")
            .Replace("worker-", "agent", StringComparison.Ordinal)
            .Replace("mail.example", "10.99.0.254", StringComparison.Ordinal)
            .Replace("node1", Lab.Address(Host), StringComparison.Ordinal);

    [GeneratedRegex(@"registry\.example\.org|registry\.lan:5000|[\w.-]+\.amazonaws\.com")]
    private static partial Regex PublicRegistry();

    [GeneratedRegex(@"(?<![\w./-])(nginx|postgres|redis|debian):[\d.]+")]
    private static partial Regex PublicImage();
}

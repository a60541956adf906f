using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Loads compose files by the rules of Windows and of macOS.</summary>
public sealed class SystemPathTests
{
    [Theory]
    [InlineData(@"C:\shop\data", "/c/shop/data", @"C:\shop\data")]
    [InlineData("c:/Shop/data/", "/c/Shop/data", @"c:\Shop\data")]
    [InlineData(@".\data", "/c/shop/data", @"C:\shop\data")]
    [InlineData("../../common", "/c/common", @"C:\common")]
    [InlineData(@"C:\shopping", "/c/shopping", null)]
    [InlineData(@"D:\shop\data", "/d/shop/data", null)]
    [InlineData(@"~\data", "/c/Users/me/data", null)]
    [InlineData(@"\\files\all\data", "/files/all/data", null)]
    [InlineData("/shop/data", "/shop/data", null)]
    public void A_path_of_Windows_is_a_bind_mount_and_is_sent_if_it_is_of_the_project(
        string written, string onNodes, string? sent)
    {
        var result = Load(OnWindows(FileWith($"{written}:/data:ro")));

        var mount = MountOf(result);
        Assert.Equal((MountType.Bind, onNodes, true), (mount.Type, mount.Source, mount.ReadOnly));
        Assert.Equal(sent, result.ProjectPaths.SingleOrDefault()?.Local);
        Assert.Equal("/c/shop", result.Directory);
        Assert.Equal(mount, MountOf(Load(OnWindows(result.Document!.ToYaml()))));
    }

    [Theory]
    [InlineData("c:/data")]
    [InlineData("c:/data:ro")]
    public void A_volume_may_have_a_name_of_one_letter(string mount) =>
        Assert.Equal(MountType.Volume, MountOf(Load(OnWindows(FileWith(mount)))).Type);

    [Fact]
    public void A_later_file_replaces_the_mount_with_the_same_target() =>
        Assert.Equal("/d/b", MountOf(Load(OnWindows(FileWith(@"C:\a:/data"), FileWith(@"D:\b:/data")))).Source);

    [Fact]
    public void Other_systems_refuse_a_drive_by_its_name()
    {
        var request = OnWindows(FileWith(@"C:\shop:/data")) with { Paths = SystemRules.MacOS.Paths, Directory = "/a" };

        Assert.Contains("is a path of Windows", Assert.Single(ComposeLoader.Load(request).Errors).ToString());
    }

    [Theory]
    [InlineData(true, @"C:\shop\0;C:\shop\1")]
    [InlineData(false, "/shop/0:/shop/1")]
    public void The_list_of_files_has_the_separator_of_the_system(bool isWindows, string list)
    {
        var request = OnWindows(FileWith("/a:/data"), FileWith("/b:/data")) with
        {
            Paths = (isWindows ? SystemRules.Windows() : SystemRules.MacOS).Paths,
            Directory = "/shop",
            Files = [],
            Environment = new Dictionary<string, string> { ["COMPOSE_FILE"] = list },
        };

        Assert.Equal("/b", MountOf(Load(request)).Source);
    }

    private static string FileWith(string mount) =>
        $"name: shop\nvolumes: {{c: }}\nservices:\n  web: {{image: web, volumes: ['{mount}']}}";

    private static MountSpec MountOf(ComposeResult result) => Assert.Single(result.Spec!.Services[0].Container.Mounts);

    // The name of each file ends with its index.
    private static ComposeRequest OnWindows(params string[] texts) => new ComposeRequest(
        @"C:\shop",
        path => char.IsAsciiDigit(path[^1]) ? new MemoryStream(Encoding.UTF8.GetBytes(texts[path[^1] - '0'])) : null,
        new Dictionary<string, string> { ["USERPROFILE"] = @"C:\Users\me", ["HOME"] = "/home/me" })
    {
        Paths = SystemRules.Windows().Paths, Files = [.. texts.Select((_, index) => $"{index}")],
    };

    private static ComposeResult Load(ComposeRequest request)
    {
        var result = ComposeLoader.Load(request);
        Assert.Empty(result.Errors);
        return result;
    }
}

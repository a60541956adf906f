using System.Formats.Tar;
using System.Net;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>A copy sees the same files whether its container runs or not.</summary>
[AfterGate]
public sealed class StoppedCopyTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/app/out", "out/ out/report")]
    [InlineData("/app", "app/ app/out/ app/out/report")]
    public async Task An_archive_has_the_name_and_the_files_of_a_volume(string path, string names)
    {
        await using var lab = await DockerLab.OpenAsync();
        await CreateAsync(lab, "echo >/app/out/report");
        await RunAsync(lab);

        await using var tar = new TarReader(await lab.Root.GetStreamAsync(ArchiveOf(path), Stop));

        foreach (var name in names.Split(' '))
            Assert.Equal(name, (await tar.GetNextEntryAsync(cancellationToken: Stop))?.Name);
    }

    [Theory, InlineData("/", "app/out/seed"), InlineData("/work/", "seed")]
    public async Task A_file_reaches_a_volume_or_the_working_directory_before_the_start(string path, string name)
    {
        await using var lab = await DockerLab.OpenAsync();
        await CreateAsync(lab, $"cat {path}{name}");

        Assert.Equal(HttpStatusCode.OK, await PutAsync(lab, path, name));

        Assert.Equal(0, await RunAsync(lab));
    }

    [Fact]
    public async Task No_file_reaches_a_read_only_volume()
    {
        await using var lab = await DockerLab.OpenAsync();
        await CreateAsync(lab, "cat /fixed/seed");

        Assert.NotEqual(HttpStatusCode.OK, await PutAsync(lab, "/", "fixed/seed"));

        Assert.Equal(1, await RunAsync(lab));
    }

    private static Uri ArchiveOf(string path) => new Uri($"/containers/job/archive?path={path}", UriKind.Relative);

    private static async Task CreateAsync(DockerLab lab, string script) =>
        await lab.DoAsync("POST /containers/create?name=job", $$"""
            {"Image":"busybox:1","Cmd":["sh","-c","{{script}}"],"WorkingDir":"/work",
             "HostConfig":{"Binds":["out:/app/out","fixed:/fixed:ro"]} }
            """);

    private static async Task<int?> RunAsync(DockerLab lab)
    {
        await lab.DoAsync("POST /containers/job/start");
        return (int?)(await lab.DoAsync("POST /containers/job/wait"))["StatusCode"];
    }

    private static async Task<HttpStatusCode> PutAsync(DockerLab lab, string path, string name)
    {
        using var bytes = new MemoryStream();
        await using (var tar = new TarWriter(bytes))
            await tar.WriteEntryAsync(new UstarTarEntry(TarEntryType.RegularFile, name), Stop);
        using var content = new ByteArrayContent(bytes.ToArray());
        using var answer = await lab.Root.PutAsync(ArchiveOf(path), content, Stop);
        return answer.StatusCode;
    }
}

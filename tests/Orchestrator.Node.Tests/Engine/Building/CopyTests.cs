using System.Diagnostics;
using System.Formats.Tar;
using Orchestrator.Linux;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Tests the rules of COPY and ADD. The expected files are those of Docker.</summary>
[AfterGate]
public sealed class CopyTests
{
    private static TestCaller Context => new TestCaller().With("a.txt", "a").With("b.txt", "b", 0x180)
        .WithDirectory("dir", 0x1C0).WithDirectory("dir/sub").With("dir/sub/c", "c").WithLink("link", "a.txt")
        .WithLink("out", "../../etc/passwd").WithLink("dir/inner", "sub/c");

    [Theory]
    [InlineData("COPY a.txt /new", "f 644 0:0 new")]
    [InlineData("COPY a.txt /new/", "d 755 0:0 new|f 644 0:0 new/a.txt")]
    [InlineData("COPY a.txt /etc", "d 755 0:0 etc|f 644 0:0 etc/a.txt")]
    [InlineData("COPY *.txt /new/", "d 755 0:0 new|f 644 0:0 new/a.txt|f 600 0:0 new/b.txt")]
    [InlineData("COPY [ab].t?t /new/", "d 755 0:0 new|f 644 0:0 new/a.txt|f 600 0:0 new/b.txt")]
    [InlineData("COPY dir /new", "d 755 0:0 new|l 777 0:0 new/inner|d 755 0:0 new/sub|f 644 0:0 new/sub/c")]
    [InlineData("COPY dir/sub a.txt /new/", "d 755 0:0 new|f 644 0:0 new/a.txt|f 644 0:0 new/c")]
    [InlineData("COPY link /new", "f 644 0:0 new")]
    [InlineData("COPY --chown=web --chmod=640 a.txt /new/", "d 755 123:45 new|f 640 123:45 new/a.txt")]
    [InlineData("COPY --chmod=777 a.txt /new/", "d 777 0:0 new|f 777 0:0 new/a.txt")]
    [InlineData("COPY --chown=7 a.txt /", "f 644 7:7 a.txt")]
    [InlineData("COPY --chmod=u=rwX,go= --exclude=inner dir /n", "d 755 0:0 n|d 700 0:0 n/sub|f 600 0:0 n/sub/c")]
    [InlineData("COPY --parents dir/sub /n/", "d 755 0:0 n|d 700 0:0 n/dir|d 755 0:0 n/dir/sub|f 644 0:0 n/dir/sub/c")]
    [InlineData("COPY --parents dir/./sub/c /new/", "d 755 0:0 new|d 755 0:0 new/sub|f 644 0:0 new/sub/c")]
    [InlineData("COPY --exclude=sub dir /new", "d 755 0:0 new|l 777 0:0 new/inner")]
    [InlineData("COPY --link a.txt /etc/", "d 755 0:0 etc|f 644 0:0 etc/a.txt")]
    [InlineData("COPY missing* a.txt /new/", "d 755 0:0 new|f 644 0:0 new/a.txt")]
    [InlineData("COPY **/c dir/*/c /new/", "d 755 0:0 new|f 644 0:0 new/c")]
    [InlineData("COPY --parents **/c /n", "d 755 0:0 n|d 700 0:0 n/dir|d 755 0:0 n/dir/sub|f 644 0:0 n/dir/sub/c")]
    [InlineData("COPY --parents --exclude=dir/s* --exclude=b* dir b.txt /", "d 700 0:0 dir|l 777 0:0 dir/inner")]
    [InlineData("COPY --link --chmod=600 a.txt /tmp/", "d 1777 0:0 tmp|f 600 0:0 tmp/a.txt")]
    [InlineData("COPY --exclude=[dlo]* --exclude=b* $UNSET /n", "d 755 0:0 n|f 644 0:0 n/a.txt")]
    [InlineData("COPY <<x /new/\nhello\nx", "d 755 0:0 new|f 644 0:0 new/x")]
    public async Task A_copy_makes_the_files_that_Docker_makes(string step, string files)
    {
        await using var lab = await BuilderLab.OpenAsync();
        Assert.Equal(files.Split('|'), BuilderLab.Files(await lab.BuildAsync(step, Context)));
    }

    [Theory]
    [InlineData("COPY missing /", "does not exist")]
    [InlineData("COPY out /x", "does not exist")]
    [InlineData("COPY ../../../etc/passwd /x", "does not exist")]
    [InlineData("COPY a.txt /etc/passwd/", "is no directory")]
    [InlineData("ADD --checksum=sha256:0 https://[::1]:1/x /", "expected sha256")]
    public async Task A_wrong_copy_says_why(string step, string why)
    {
        await using var lab = await BuilderLab.OpenAsync();
        var message = await lab.FailureAsync(step, Context);
        Assert.StartsWith("Dockerfile:2: ", message, StringComparison.Ordinal);
        Assert.Contains(why, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("COPY *.txt /new", "f 600 0:0 new", "the last one stays")]
    [InlineData("COPY b.txt a.txt /new", "f 644 0:0 new", "the last one stays")]
    [InlineData("COPY --chown=nobody a.txt /", "f 644 0:0 a.txt", "no user \"nobody\"")]
    [InlineData("COPY --chown=web:none a.txt /", "f 644 123:45 a.txt", "no group \"none\"")]
    public async Task A_doubtful_copy_works_as_in_BuildKit_and_warns(string step, string file, string warning)
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = Context;
        Assert.Equal([file], BuilderLab.Files(await lab.BuildAsync(step, caller)));
        Assert.Contains(warning, Assert.Single(caller.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_leaves_the_directories_alone_that_it_does_not_list()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller().With("a.tar", Tar(FileEntry("tmp/x"), FileEntry("run/y"), FileEntry("new/z")));
        var image = await lab.BuildAsync("RUN ln -s /tmp /run\nADD --chown=7 --chmod=600 a.tar /", caller);
        Assert.Equal(
            ["d 755 0:0 new", "f 644 7:7 new/z", "d 1777 0:0 tmp", "f 644 7:7 tmp/x", "f 644 7:7 tmp/y"],
            BuilderLab.Files(image));
    }

    [Fact]
    public async Task A_context_is_a_base_under_each_spelling_of_its_name()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildFileAsync(
            "FROM docker.io/library/assets:latest", new TestCaller().With("logo", "1"),
            request => request with { FileContexts = ["assets"] });
        Assert.Equal(["f 644 0:0 logo"], BuilderLab.Files(image, layers: 9));
    }

    [Fact]
    public async Task The_later_of_an_argument_and_a_variable_counts_in_a_step()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildAsync(
            "ENV A=env B=env C=env\nARG A=arg B C=arg # a comment\nENV C=last\nRUN echo $A $B $C >/seen");
        Assert.Equal("arg env last\n", BuilderLab.Read(image, "/seen"));
        Assert.Contains("A=env", image.Config.Execution!.Env!);
    }

    [Fact]
    public async Task A_copied_directory_merges_with_one_in_the_image()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildAsync(
            "RUN mkdir -p /to/sub && touch /to/sub/old && busybox chown -R 3:4 /to && busybox chmod 711 /to /to/sub\n"
            + "COPY dir /to", Context);
        Assert.Equal(
            "d 711 3:4 to|l 777 0:0 to/inner|d 755 0:0 to/sub|f 644 0:0 to/sub/c",
            string.Join('|', BuilderLab.Files(image)));
        Assert.Equal("", BuilderLab.Read(image, "/to/sub/old"));
    }

    [Fact]
    public async Task A_hard_link_to_a_replaced_file_keeps_its_content()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildFileAsync("""
            FROM busybox:1 AS made
            RUN mkdir /a /b /c && echo 1 > /a/x && ln /a/x /c/y && echo 2 > /b/x
            FROM scratch
            COPY --from=made /a/x /b/x /c/y /d/
            """);
        Assert.Equal("2\n1\n", BuilderLab.Read(image, "/d/x") + BuilderLab.Read(image, "/d/y"));
    }

    [Fact]
    public async Task A_link_in_the_image_leads_the_copy()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildAsync("RUN mkdir -p /usr/lib && ln -s usr/lib /lib\nCOPY a.txt /lib/x/", Context);
        Assert.Equal(
            "d 755 0:0 usr|d 755 0:0 usr/lib|d 755 0:0 usr/lib/x|f 644 0:0 usr/lib/x/a.txt",
            string.Join('|', BuilderLab.Files(image)));
    }

    [Fact]
    public async Task ADD_unpacks_local_archives_and_COPY_does_not()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var owned = FileEntry("in/file", "x", 0x1C0);
        (owned.Uid, owned.Gid) = (8, 9);
        var tar = Tar(DirectoryEntry("in"), owned, LinkEntry(TarEntryType.HardLink, "in/hard", "in/file"));
        var compressed = new[] { "bzip2", "xz", "zstd" }.Select(p => Compress(p, tar));
        foreach (var archive in compressed.Prepend(Gzip(tar)).Prepend(tar))
        {
            var image = await lab.BuildAsync("ADD x /to/", new TestCaller().With("x", archive));
            Assert.Equal(
                "d 755 0:0 to|d 755 0:0 to/in|f 700 8:9 to/in/file|f 700 8:9 to/in/hard",
                string.Join('|', BuilderLab.Files(image)));
            Assert.Equal(2u, FileSystem.Status(image.LayerDirectories[0] + "/to/in/hard")!.Value.Links);
        }
        var copied = await lab.BuildAsync("COPY x /to/", new TestCaller().With("x", tar));
        Assert.Equal(["d 755 0:0 to", "f 644 0:0 to/x"], BuilderLab.Files(copied));
        foreach (var text in new[] { "no archive", "BZh9 is no archive", "BZh is no archive" })
        {
            var plain = await lab.BuildAsync("ADD x /to/", new TestCaller().With("x", text));
            Assert.Equal(["d 755 0:0 to", "f 644 0:0 to/x"], BuilderLab.Files(plain));
        }
    }

    [Fact]
    public async Task Only_changed_files_are_sent_and_earlier_steps_do_not_matter()
    {
        await using var lab = await BuilderLab.OpenAsync();
        await lab.BuildAsync("COPY . /app/", new TestCaller().With("a", "1").With("b", "2"));
        var changed = new TestCaller().With("a", "1").With("b", "3");
        await lab.BuildAsync("COPY . /app/", changed);
        Assert.Equal(["3"], changed.Sent);
        var after = new TestCaller().With("a", "1").With("b", "3");
        await lab.BuildAsync("RUN echo earlier > /x\nCOPY . /app/", after);
        Assert.Equal(Orchestrator.Engine.Building.StepState.Cached, after.States.Last());
    }

    [Fact]
    public async Task Layers_with_equal_contents_have_their_own_attributes()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var first = await lab.BuildAsync("COPY a b /", new TestCaller().With("a", "same").With("b", "same", 0x1ED));
        var second = await lab.BuildAsync("COPY --chown=5 a /", new TestCaller().With("a", "same", 0x100));
        Assert.Equal(["f 644 0:0 a", "f 755 0:0 b"], BuilderLab.Files(first));
        Assert.Equal(["f 400 5:5 a"], BuilderLab.Files(second));
    }

    private static byte[] Compress(string program, byte[] content)
    {
        var start = new ProcessStartInfo(program, "-c") { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        using var output = new MemoryStream();
        var reading = process.StandardOutput.BaseStream.CopyToAsync(output);
        process.StandardInput.BaseStream.Write(content);
        process.StandardInput.Close();
        reading.GetAwaiter().GetResult();
        process.WaitForExit();
        return output.ToArray();
    }
}

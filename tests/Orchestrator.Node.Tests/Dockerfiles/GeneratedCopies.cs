using System.Formats.Tar;
using CsCheck;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Makes Dockerfiles that combine flags, patterns, links, archives and variables in COPY and ADD.</summary>
internal static class GeneratedCopies
{
    private const string Image = """
        FROM base AS files
        RUN mkdir -p /usr/lib /home/app /srv/dir/sub && ln -s usr/lib /lib && ln -s /srv/new /gone \
          && chown 123:45 /home/app && chmod 700 /srv/dir && echo old >/srv/a.txt && ln -s a.txt /srv/link
        FROM files
        ARG NAME=a EMPTY
        ENV DIR=dir

        """;

    private static readonly Gen<string> s_flags = Gen.OneOf(
        "--chown=web", "--chown=7", "--chown=7:8", "--chown=nobody:none", "--chown=web:9", "--chown=root:root",
        "--chmod=640", "--chmod=755", "--link").Array[0, 2]
        .Select(flags => string.Join(' ', flags.DistinctBy(flag => flag.Split('=')[0])))
        .Where(flags => !flags.Contains("--link", StringComparison.Ordinal)
            || !flags.Contains("web", StringComparison.Ordinal));

    private static readonly Gen<string> s_sources = Gen.OneOf(
        "a.txt", "b.txt", "$NAME.txt", "${EMPTY:-b}.txt", "*.txt", "[ab].t?t", "none*", "dir", "dir/", "$DIR/.",
        "dir/*", "*/c", "**/c", "d*/sub", "link", "dirlink", "dirlink/sub", "dirlink/*", "dir/inner", "../a.txt",
        "/dir", "empty", "plain.tar", "listed.tar.gz", "links.tar", "*.tar")
        .Array[1, 2].Select(s => string.Join(' ', s));

    private static readonly Gen<string> s_stageSources = Gen.OneOf(
        "/srv", "/srv/*", "/srv/link", "/home", "/home/app", "/lib", "srv/a.txt", "/srv/dir/");

    private static readonly Gen<string> s_destination = Gen.OneOf(
        "/", ".", "./", "/new", "/new/", "new/deep/", "/new/deep/name", "/tmp", "/tmp/", "/lib", "/lib/", "/lib/x",
        "/srv", "/srv/", "/srv/a.txt", "/srv/link", "/srv/dir", "/home/app/", "/gone", "/gone/", "/$DIR/");

    private static readonly Gen<string> s_copy = Gen.OneOf(
        Gen.Select(s_flags, s_sources, s_destination, (flags, from, to) => $"COPY {flags} {from} {to}"),
        Gen.Select(s_flags, s_sources, s_destination, (flags, from, to) => $"ADD {flags} {from} {to}")
            .Where(IsComparable),
        Gen.Select(s_flags, s_stageSources, s_destination, (f, from, to) => $"COPY --from=files {f} {from} {to}"));

    public static Gen<string> Dockerfiles { get; } = Gen.Select(
        Gen.OneOf("", "", "WORKDIR /srv\n", "USER web\nWORKDIR /work/here\n", "ENV NAME=x\nARG NAME=b\n"),
        s_copy, (before, copy) => Image + before + copy);

    // Only later versions of BuildKit apply `--chown` to the files of an archive.
    private static bool IsComparable(string add) =>
        !add.Contains("--chown", StringComparison.Ordinal) || !add.Contains(".tar", StringComparison.Ordinal);

    public static void WriteContext(string directory)
    {
        Directory.CreateDirectory($"{directory}/dir/sub");
        Directory.CreateDirectory($"{directory}/empty");
        foreach (var name in (string[])["a.txt", "b.txt", "dir/c", "dir/sub/c"])
            File.WriteAllText($"{directory}/{name}", name);
        File.SetUnixFileMode($"{directory}/b.txt", (UnixFileMode)0x1C0);
        File.SetUnixFileMode($"{directory}/dir/sub", (UnixFileMode)0x1E8);
        File.CreateSymbolicLink($"{directory}/link", "a.txt");
        File.CreateSymbolicLink($"{directory}/dirlink", "dir");
        File.CreateSymbolicLink($"{directory}/dir/inner", "sub/c");
        File.WriteAllBytes(
            $"{directory}/plain.tar",
            Tar(FileEntry("tmp/x", "x"), FileEntry("lib/y", "y"), FileEntry("home/app/z"), FileEntry("new/in/z")));
        File.WriteAllBytes($"{directory}/listed.tar.gz", Gzip(Tar(
            DirectoryEntry("./", 0x1C0), DirectoryEntry("./lib/"), FileEntry("./lib/y"),
            DirectoryEntry("./dir/", 0x1E8))));
        File.WriteAllBytes($"{directory}/links.tar", Tar(
            FileEntry("one", "1"), LinkEntry(TarEntryType.HardLink, "two", "one"),
            LinkEntry(TarEntryType.SymbolicLink, "dir", "one")));
    }
}

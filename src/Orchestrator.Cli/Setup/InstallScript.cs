using System.Security.Cryptography;
using Orchestrator.Cli.Packages;

namespace Orchestrator.Cli.Setup;

/// <summary>
/// Writes the script that installs the files on its standard input. It installs nothing until all of them have arrived,
/// and the programs have room.
/// </summary>
internal static class InstallScript
{
    // A machine without any module, such as a container, would gain nothing from the package with NFS.
    private const string Begin = """
        set -e; fail() { echo "orcd: $1" >&2; exit 1; }; stop() { fail "$1; nothing was installed"; };
        d=$(mktemp -d) || stop "no temporary directory can be made"; trap "rm -rf $d" EXIT; chmod 755 $d; cd $d;
        take() { head -c $2 >$1 || stop "the packages do not fit into ${d%/*}, so free some space there";
        echo "$3  $1" | sha256sum -c >/dev/null 2>&1 || stop "the packages were cut on their way"; };
        room() { free=$(($(stat -f -c "%a*%S" $1)/1048576));
        [ $free -ge 200 ] || stop "$1 has $free MiB of free space, but the programs need 200 MiB"; };
        has() { modinfo $1 >/dev/null 2>&1; }; lacks_nfs() { has nfsd && return 1; has overlay; };
        """;

    // A new machine may be installing its own updates. Without package lists, apt would skip recommended packages.
    private const string Apt = """
        room /usr; export DEBIAN_FRONTEND=noninteractive;
        get() { apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@" >log 2>&1; };
        apt-cache show btrfs-progs >/dev/null 2>&1 || get update || true;
        get install ./1.deb ./2.deb || { get update || true; get install ./1.deb ./2.deb; } ||
        { tail -n 8 log >&2; fail "apt-get cannot install the packages"; };
        if lacks_nfs; then get install --no-install-recommends linux-modules-extra-$(uname -r) || true; fi
        """;

    // A machine that has all libraries needs no repository, so one that does not answer is skipped.
    private const string Dnf = """
        room /usr; dnf -y --setopt="*.skip_if_unavailable=True" install ./1.rpm ./2.rpm >log 2>&1 ||
        { tail -n 8 log >&2; fail "dnf cannot install the packages"; };
        if lacks_nfs; then dnf -y install kernel-modules-$(uname -r) >log 2>&1 || true; fi
        """;

    // The archive is not stored, because gzip has its own checksum.
    private const string Archive = """
        tar -xzf - --exclude="*/packages" 2>log ||
        { tail -n 4 log >&2; stop "the archive was cut, or does not fit into ${d%/*}"; };
        room ${PREFIX:-/usr/local}; sh ./*/install.sh >/dev/null || fail "install.sh of the archive has failed"
        """;

    /// <param name="kind">The kind of the files.</param>
    /// <param name="files">The files in the order of the input. They are read, and then rewound.</param>
    public static string For(PackageKind kind, IEnumerable<Stream> files) => kind switch
    {
        PackageKind.Debian => $"{Begin} {Take(files, "deb")} {Apt}",
        PackageKind.Rpm => $"{Begin} {Take(files, "rpm")} {Dnf}",
        _ => $"{Begin} {Archive}",
    };

    private static string Take(IEnumerable<Stream> files, string ending) =>
        string.Join(' ', files.Select((file, index) => $"take {index + 1}.{ending} {file.Length} {DigestOf(file)};"));

    private static string DigestOf(Stream file)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(file));
        file.Position = 0;
        return digest;
    }
}

namespace Orchestrator.Model.Doctor;

/// <summary>Finds problems of one machine, from the facts that were gathered there.</summary>
public static class MachineChecks
{
    // A busy server needs at least this many open files for its connections and its pipes to containers.
    private const long OpenFilesLeast = 16_384, BytesLeast = 1L << 30;
    private const int PercentLeast = 5;

    public static IReadOnlyList<Finding> Of(string machine, MachineFacts facts)
    {
        List<Finding> findings =
        [
            .. Privilege(facts), .. Kernel(facts), .. Disks(facts.Disks), .. OpenFiles(facts), .. Forwarding(facts),
            .. ReversePaths(facts), .. FirewallChecks.Of(facts), .. Names(facts),
            .. Nameless(facts, asksGateway: true), .. Nameless(facts, asksGateway: false), .. DataInMemory(facts),
        ];
        foreach (var finding in findings)
            finding.Machine = machine;
        return findings;
    }

    internal static IEnumerable<Finding> Disks(IEnumerable<DiskFacts> disks)
    {
        foreach (var disk in disks)
        {
            // A small volume may be large enough for its purpose. So volumes are judged only by the percentage in use,
            // and not by the number of free bytes.
            if (disk.Volume.Length > 0 || disk.Silent)
            {
                if (FullDisks.Problem(disk) is { } problem)
                    yield return Finding("volume", problem, disk.Silent ? "is its file server up, and can this machine reach it?"
                        : "remove files there, or make its file system larger; orc volume inspect shows which "
                            + "containers use it");
                continue;
            }
            var wantedBytes = Math.Min(BytesLeast, disk.TotalBytes / 4);
            if (disk.FreeBytes < Math.Max(wantedBytes, disk.TotalBytes / 100 * PercentLeast))
                yield return Finding("disk",
                    $"the disk with {disk.Path} is nearly full: {Amount.Bytes(disk.FreeBytes)} of "
                    + $"{Amount.Bytes(disk.TotalBytes)} are free",
                    "find large data with orc volume ls -s and orc volume replaced; on that machine, run orc image "
                    + "prune -a, and du -xh --max-depth 2 for other files");
            if (disk.TotalFiles > 0 && disk.FreeFiles < disk.TotalFiles / 100 * PercentLeast)
                yield return Finding("disk",
                    $"the disk with {disk.Path} has room for only {disk.FreeFiles} more files (inodes) of "
                    + $"{disk.TotalFiles}, even if it has free "
                    + "space",
                    "remove files that are not needed, or images with orc image prune; df -i shows the disks with many "
                    + "files");
        }
    }

    private static IEnumerable<Finding> DataInMemory(MachineFacts facts) => facts.DataInMemory.Length == 0 ? [] :
        [Finding("disk",
            $"the data directory {facts.DataInMemory} is in memory, so a reboot deletes all volumes of this machine",
            "stop orcd, copy the directory to a disk with cp -a, and mount that disk at its path")];

    private static IEnumerable<Finding> Privilege(MachineFacts facts) => facts.Privileged ? [] :
        [Finding("privilege",
            "the kernel and the firewall were not examined, because only root can do that", "run the command as root")];

    private static IEnumerable<Finding> Kernel(MachineFacts facts) =>
        facts.Parts.Where(p => p.Error.Length > 0).Select(part => Finding($"kernel: {part.Name}", part.Error, part.Name switch
        {
            "vxlan" => "modprobe vxlan; if there is no such module, use a kernel that has it "
                + "(cloud images: linux-image-amd64 instead of -cloud-)",
            "nftables" => "install libnftables1 (Debian, Ubuntu) or nftables, and a kernel with nf_tables, nf_nat and nft_fib: modprobe nf_tables nft_fib_ipv4 nft_nat",
            "overlay" => "modprobe overlay; its file system must be ext4, or xfs made with ftype=1: not NFS, and not an overlay itself",
            "cgroups" => "start the machine with the kernel parameters cgroup_enable=memory swapaccount=1; "
                + "Raspberry Pi OS turns the memory cgroup off, so add them to the one line of "
                + "/boot/firmware/cmdline.txt there, and reboot",
            _ => "use a kernel with CONFIG_SECCOMP_FILTER, such as the standard kernel of each distribution",
        }));

    private static IEnumerable<Finding> OpenFiles(MachineFacts facts) => facts.OpenFilesMax is 0 or >= OpenFilesLeast ? [] :
        [Finding("open files",
            $"orcd can open only {facts.OpenFilesMax} files at the same time; a busy machine needs {OpenFilesLeast} or "
            + "more",
            "set LimitNOFILE=1048576 in the systemd unit of orcd, or run ulimit -n 1048576 before you start it")];

    private static IEnumerable<Finding> Forwarding(MachineFacts facts)
    {
        if (facts.InUse && !facts.Forwards)
            yield return Finding("forwarding",
                "net.ipv4.ip_forward is 0, so containers cannot exchange packets with other machines",
                "run sysctl -w net.ipv4.ip_forward=1; another program has turned it "
                + "off" + (facts.ForwardingOffIn.Length > 0 ? $": see {facts.ForwardingOffIn}" : ""));
        else if (facts.ForwardingOffIn.Length > 0)
            yield return Finding("forwarding",
                $"{facts.ForwardingOffIn} turns net.ipv4.ip_forward off at the next start of the machine, which cuts "
                + "off its containers",
                "remove that line from the file, or set the value to 1");
    }

    // Strict reverse path filtering is harmless on a machine with one interface, because replies always leave through
    // the interface of the request.
    private static IEnumerable<Finding> ReversePaths(MachineFacts facts) =>
        facts.Interfaces.Count < 2 || facts.Interfaces.Where(i => i.Strict).Select(i => i.Name).ToList() is not { Count: > 0 } strict ? [] :
        [Finding("reverse path",
            $"{string.Join(", ", strict)}: the kernel drops packets whose answers would leave by another interface "
            + "(rp_filter is 1)",
            "set rp_filter to 2, which allows this: "
            + $"{string.Join("; ", strict.Prepend("all").Select(i => $"sysctl -w net.ipv4.conf.{i}.rp_filter=2"))}")];

    private static IEnumerable<Finding> Names(MachineFacts facts)
    {
        const string remedy =
            "write the address of a working DNS server into /etc/resolv.conf, or into the settings from which that "
            + "file is made (resolvectl status, DHCP)";
        if (facts.NameServers.Count == 0)
            yield return Finding("names",
                "/etc/resolv.conf names no DNS server, so this machine and its containers cannot look up names outside "
                + "the cluster",
                remedy);
        else if (facts.NameServers.All(s => s.Error.Length > 0))
            yield return Finding("names",
                "none of the DNS servers in /etc/resolv.conf answers: "
                + $"{string.Join("; ", facts.NameServers.Select(s => $"{s.Address}: {s.Error}"))}",
                remedy);
    }

    private static IEnumerable<Finding> Nameless(MachineFacts facts, bool asksGateway)
    {
        var containers = facts.Nameless.Where(c => c.AsksGateway == asksGateway).ToList();
        if (containers.Count == 0)
            return [];
        var (names, server) = (string.Join(", ", containers.Select(c => c.Name).Distinct()), containers[0].Server);
        var reason = asksGateway
            ? "an earlier version of orcd started them, and a firewall or another program on port 53 of this machine "
                + "blocks their DNS server"
            : "a program in these containers has removed the nftables table orchestrator_dns";
        return [Finding("names",
            $"these containers cannot look up names, because their DNS server {server} does not answer: {names}; "
            + $"{reason}",
            "restart them with orc rollout restart SERVICE or orc restart CONTAINER")];
    }

    internal static Finding Finding(string subject, string problem, string remedy) => new() { Subject = subject, Problem = problem, Remedy = remedy };
}

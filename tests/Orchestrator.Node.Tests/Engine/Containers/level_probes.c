// Each probe acts only on its own process, files and namespaces, and ends with 0 if its action has worked.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#define PROBE(name, works) if (!strcmp(argv[1], name)) return !(works)

static int sets_flags(int file, int added) {
    int before = 0;
    if (ioctl(file, FS_IOC_GETFLAGS, &before)) return 0;
    int after = before | added;
    return !ioctl(file, FS_IOC_SETFLAGS, &after) && !ioctl(file, FS_IOC_SETFLAGS, &before);
}

static int traces_another_user(void) {
    int ready[2];
    char byte;
    if (pipe(ready)) return 0;
    pid_t child = fork();
    if (!child) _exit(setuid(123) || write(ready[1], "", 1) != 1 || pause());
    return child > 0 && read(ready[0], &byte, 1) == 1 && !ptrace(PTRACE_ATTACH, child, 0, 0) && !kill(child, SIGKILL);
}

static int has_room_for_children(int count) {
    pid_t child = 1;
    while (count-- && child > 0)
        if (!(child = fork())) _exit(0);
    return child > 0;
}

int main(int argc, char **argv) {
    if (argc != 2) return 2;
    char domain[65];
    int ttl;
    socklen_t size = sizeof ttl;
    PROBE("domain", !getdomainname(domain, sizeof domain) && !strcmp(domain, "a.test"));
    PROBE("ttl", !getsockopt(socket(AF_INET, SOCK_DGRAM, 0), IPPROTO_IP, IP_TTL, &ttl, &size) && ttl == 33);
    PROBE("processes", !has_room_for_children(30));
    int file = open("/file", O_CREAT | O_RDWR, 0600);
    if (write(file, "text", 4) != 4) return 2;
    struct stat seen;
    struct ifreq link = { .ifr_name = "lo", .ifr_mtu = 1400 };
    struct sockaddr_in low = { AF_INET, htons(80) };
    struct vfs_cap_data rights = { VFS_CAP_REVISION_2, { { 1 << CAP_NET_BIND_SERVICE } } };
    PROBE("IPC_LOCK", !mlock(malloc(20 << 20), 20 << 20));
    PROBE("SYS_NICE", !setpriority(PRIO_PROCESS, 0, -1));
    PROBE("LINUX_IMMUTABLE", sets_flags(file, FS_APPEND_FL));
    PROBE("LEASE", !fchown(file, 123, -1) && !fcntl(file, F_SETLEASE, F_WRLCK));
    PROBE("MKNOD", !mknod("/null", S_IFCHR | 0600, makedev(1, 3)));
    PROBE("NET_ADMIN", !ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFMTU, &link));
    PROBE("NET_RAW", socket(AF_INET, SOCK_RAW, IPPROTO_ICMP) >= 0);
    PROBE("NET_BIND_SERVICE", !bind(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&low, sizeof low));
    PROBE("SETFCAP", !fsetxattr(file, "security.capability", &rights, XATTR_CAPS_SZ_2, 0));
    PROBE("SYS_CHROOT", !chroot("/tmp"));
    PROBE("SYS_PTRACE", traces_another_user());
    PROBE("SETUID", !setuid(123));
    PROBE("SETGID", !setgid(45));
    PROBE("CHOWN", !fchownat(AT_FDCWD, "/file", 65535, -1, 0) && !fstat(file, &seen) && seen.st_uid == 65535);
    PROBE("FOWNER", !fchown(file, 123, 45) && !fchmod(file, 0400) && !fstat(file, &seen) && !(seen.st_mode & 0200));
    PROBE("DAC_OVERRIDE", !fchown(file, 123, 45) && open("/file", O_RDWR) >= 0);
    PROBE("IPC_OWNER", shmat(shmget(IPC_PRIVATE, 4096, 0), NULL, 0) != (void *)-1);
    PROBE("high-owner", !fchownat(AT_FDCWD, "/file", 100001, -1, 0) || !fchown(file, -1, 100001));
    PROBE("huge-size", ftruncate(file, 1L << 62) || (!fstat(file, &seen) && seen.st_size == 1L << 62));
    PROBE("hole", !fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 4));
    PROBE("attribute", !fsetxattr(file, "user.a", "b", 1, 0));
    PROBE("link", !symlink("file", "/link")
        && (lgetxattr("/link", "security.selinux", NULL, 0) >= 0 || errno != EBADF));
    PROBE("sockets", socket(AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG) >= 0);
    PROBE("lock", !flock(file, LOCK_EX) && flock(open("/file", O_RDWR), LOCK_EX | LOCK_NB));
    PROBE("watch", inotify_add_watch(inotify_init(), "/file", IN_MODIFY) >= 0);
    return 2;
}

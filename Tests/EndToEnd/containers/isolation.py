"""Runs a function in namespaces of its own, and finds what was left behind in them."""

import contextlib
import ctypes
import glob
import json
import os
import signal
import subprocess
import sys
import traceback
from pathlib import Path

CLONE_NEWNS, CLONE_NEWPID, CLONE_NEWNET = 0x20000, 0x20000000, 0x40000000
PR_SET_PDEATHSIG = 1
ENDING_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# Nodes write to /var/log and /var/lib/kubelet. An overlay, because the latter may not exist yet.
PRIVATE_VAR = (
    "mount -t tmpfs -o mode=755 log /var/log",
    "mkdir -p /run/var-lib/upper /run/var-lib/work",
    # A whiteout hides the host's own cluster.
    "mknod /run/var-lib/upper/keelson c 0 0",
    "mount -t overlay -o lowerdir=/var/lib,upperdir=/run/var-lib/upper,workdir=/run/var-lib/work lib /var/lib")
libc = ctypes.CDLL(None, use_errno=True)


def run(body):
    """Returns the exit code that `body` returns, having run it with a network that is loopback
    alone, and with mounts and processes of its own. The kernel removes all three however this
    process ends. A signal to end reaches `body` once, as KeyboardInterrupt."""
    unshare(CLONE_NEWPID)
    return in_child(lambda: be_init(body))


def be_init(body):
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    unshare(CLONE_NEWNS | CLONE_NEWNET)
    resolver = Path("/etc/resolv.conf").resolve()
    for command in ("mount --make-rprivate /", "mount -t proc proc /proc",
                    "mount -t tmpfs -o mode=755 run /run", "ip link set lo up", *PRIVATE_VAR):
        subprocess.run(command.split(), check=True)
    # Many hosts keep that file below /run.
    if resolver.is_relative_to("/run"):
        resolver.parent.mkdir(parents=True, exist_ok=True)
        resolver.write_text("nameserver 127.0.0.1\n")
    on_ending(interrupt)
    return in_child(body)


def hide_clusters():
    """Keeps the clusters of this host and user from being selected by the commands that tests run."""
    for name in "KUBECONFIG", "KEELSON_DIR", "KEELSON_ENDPOINTS", "ETCDCTL_ENDPOINTS":
        os.environ.pop(name, None)
    if paths := [path for path in (Path("/var/lib/keelson"), Path.home() / ".kube") if path.is_dir()]:
        unshare(CLONE_NEWNS)
        output("mount --make-rslave /")
        for path in paths:
            subprocess.run(["mount", "-t", "tmpfs", "empty", path], check=True)


def interrupt(*_):
    # A terminal signals all three processes, and two of them pass it on.
    on_ending(lambda *_: None)
    raise KeyboardInterrupt


def on_ending(handler):
    for number in ENDING_SIGNALS:
        signal.signal(number, handler)


def in_child(body):
    child = os.fork()
    if child == 0:
        code = 1
        try:
            code = body()
        except BaseException:
            traceback.print_exc()
        finally:
            with contextlib.suppress(OSError):
                sys.stdout.flush()
            os._exit(code)
    on_ending(lambda number, _: os.kill(child, number))
    # The first process of a namespace inherits its orphans, and has to reap them too.
    while (ended := os.wait())[0] != child:
        pass
    on_ending(signal.SIG_IGN)
    return os.waitstatus_to_exitcode(ended[1])


def unshare(flags):
    if libc.unshare(flags) != 0:
        sys.exit(f"lab: unshare: {os.strerror(ctypes.get_errno())}; containers need root")


@contextlib.contextmanager
def another_network():
    """Moves this thread to a new network that is loopback alone."""
    with open("/proc/thread-self/ns/net") as home:
        unshare(CLONE_NEWNET)
        try:
            output("ip link set lo up")
            yield
        finally:
            assert libc.setns(home.fileno(), CLONE_NEWNET) == 0


def inventory():
    """Returns a line for each process, mount and file of ours in /run, and those of the network. A
    namespace lives only by a process or a mount, so none escapes this."""
    with open("/proc/self/mountinfo") as file:
        found = {f"mount {line.split()[4]}" for line in file}
    found |= {f"process {pid} {command}" for pid, command in processes().items()}
    found |= {f"file {path}" for path in glob.glob("/run/keelson*") + glob.glob("/run/runc/*")}
    return found | network_inventory()


def network_inventory():
    """Returns a line for each link, address, route, routing rule, table and IPVS service."""
    links = json.loads(output("ip -json address"))
    found = {f"link {link['ifname']}" for link in links}
    found |= {f"address {address['local']} on {link['ifname']}"
              for link in links for address in link["addr_info"]}
    for kind, command in {"route": "ip route show table all", "rule": "ip rule",
                          "nft": "nft list tables"}.items():
        found |= {f"{kind} {line}" for line in output(command).splitlines()}
    # A kernel without IPVS lacks the file. Its first three lines are headings.
    with contextlib.suppress(FileNotFoundError), open("/proc/thread-self/net/ip_vs") as file:
        found |= {f"ipvs {line.strip()}" for line in file.readlines()[3:] if "->" not in line}
    return found


def processes():
    """Returns the command line of each living process by its pid."""
    found = {}
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path, "rb") as file:
            if command := file.read().replace(b"\0", b" ").decode(errors="replace").strip():
                found[int(path.split("/")[2])] = command
    return found


def cgroups(uids):
    """Returns the control groups of these pods, innermost first. The host shares them with us."""
    return [folder for folder, _, _ in os.walk("/sys/fs/cgroup", topdown=False)
            if any(uid in folder for uid in uids)]


def set_limit(pid: int, name: str, value: int) -> None:
    """Sets a resource limit as the process's own user, because root may lack CAP_SYS_RESOURCE."""
    owner = os.stat(f"/proc/{pid}")
    subprocess.run(["prlimit", f"--pid={pid}", f"--{name}={value}"], user=owner.st_uid, group=owner.st_gid, check=True)


def output(command):
    return subprocess.run(command.split(), check=True, stdout=subprocess.PIPE, text=True).stdout


def report_cpu_time(init: int) -> None:
    """Prints the CPU time of the other processes in the PID namespace of `init`, for the runner. The
    kernel adds it to no parent when it kills a namespace."""
    ticks = 0
    for path in Path(f"/proc/{init}/root/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if path.name != "1":
                ticks += sum(map(int, (path / "stat").read_bytes().rpartition(b")")[2].split()[11:15]))
    os.write(1, f"\n@killed-cpu {ticks / os.sysconf('SC_CLK_TCK')}\n".encode())


if __name__ == "__main__":
    sys.exit(run(lambda: subprocess.call(sys.argv[1:])))

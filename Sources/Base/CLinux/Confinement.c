#define _GNU_SOURCE
#include "Confinement.h"
#include "Mount.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/keyctl.h>
#include <linux/mount.h>
#include <linux/openat2.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

// Entering a container. Everything after the fork is async-signal-safe (signal-safety(7)).

static _Noreturn void give_up(const char *step, const char *object) {
  const char *cause = strerrordesc_np(errno);
  const char *words[] = {"cannot ", step, object, ": ", cause ? cause : "unknown error"};
  struct iovec parts[5];
  for (int i = 0; i < 5; i++) parts[i] = (struct iovec){(void *)words[i], strlen(words[i])};
  ssize_t ignored = writev(STDERR_FILENO, parts, 5);
  (void)ignored;
  _exit(126);
}

static void must(long outcome, const char *step) {
  if (outcome < 0) give_up(step, "");
}

static void write_file(const char *path, const char *text) {
  int fd = open(path, O_WRONLY);
  if (fd < 0 || write(fd, text, strlen(text)) < 0) give_up("write ", path);
  close(fd);
}

static void hold_capabilities(uint64_t set) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct halves[2] = {{.effective = set, .permitted = set},
                                             {.effective = set >> 32, .permitted = set >> 32}};
  must(syscall(SYS_capset, &header, halves), "set capabilities");
}

// Afterwards no descriptor, directory or key of the host is left to the process.
static void leave_host(const struct clinux_entry *entry) {
  if (syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, NULL) < 0 && errno != ENOSYS) {
    give_up("leave the host's keyring", "");
  }
  int kinds = CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS |
              CLONE_NEWCGROUP | (entry->joins_users ? CLONE_NEWUSER : 0);
  must(setns(entry->process, kinds), "join the container's namespaces");
  must(syscall(SYS_close_range, 3, ~0u, 0), "close file descriptors");
  must(chdir("/"), "enter the container's root");
}

// The permitted capabilities outlast the change of user; `hold_capabilities` lowers them.
static void become_user(const struct clinux_entry *entry, const uint32_t *groups) {
  for (int number = 0; number < 64; number++) {
    if (entry->capabilities >> number & 1 || prctl(PR_CAPBSET_DROP, number, 0, 0, 0) == 0) continue;
    // The kernel knows no further capability.
    if (errno == EINVAL) break;
    give_up("drop capabilities", "");
  }
  must(prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0), "keep capabilities");
  must(syscall(SYS_setgroups, entry->group_count, groups), "set groups");
  must(syscall(SYS_setresgid, entry->gid, entry->gid, entry->gid), "set the group ID");
  must(syscall(SYS_setresuid, entry->uid, entry->uid, entry->uid), "set the user ID");
  // The container must not read this copy of the caller's memory. A change of user resets the flag.
  must(prctl(PR_SET_DUMPABLE, 0, 0, 0, 0), "make the process non-dumpable");
  if (entry->no_new_privileges) must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "set no_new_privs");
}

// Without no_new_privs the kernel takes a filter only from a holder of CAP_SYS_ADMIN.
static uint64_t borrowed_capabilities(const struct clinux_entry *entry) {
  return entry->filter_bytes > 0 && !entry->no_new_privileges ? 1ull << CAP_SYS_ADMIN : 0;
}

static _Noreturn void run_command(const struct clinux_entry *entry, const uint8_t *filter,
                                  char *const *programs, char *const *arguments,
                                  char *const *environment) {
  must(prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "set the parent-death signal");
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  if (entry->filter_bytes > 0) {
    struct sock_fprog program = {entry->filter_bytes / sizeof(struct sock_filter), (void *)filter};
    must(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program, 0, 0), "load the seccomp filter");
  }
  if (borrowed_capabilities(entry) != 0) hold_capabilities(entry->capabilities);
  int cause = ENOENT;
  for (; *programs != NULL; programs++) {
    execve(*programs, arguments, environment);
    if (errno != ENOENT && errno != ENOTDIR) cause = errno;
  }
  errno = cause;
  give_up("execute ", arguments[0]);
}

int clinux_enter(struct clinux_entry entry, const uint32_t *groups, const uint8_t *filter,
                 const char *oom_score, const char *directory, char *const *cgroup_files,
                 char *const *programs, char *const *arguments, char *const *environment) {
  // No handler of the parent's may run in the child.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pid_t parent = getpid();
  pid_t child = fork();
  if (child != 0) {
    int outcome = child < 0 ? -errno : child;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return outcome;
  }
  struct sigaction standard = {.sa_handler = SIG_DFL};
  for (int number = 1; number < NSIG; number++) sigaction(number, &standard, NULL);
  must(dup2(entry.output, STDERR_FILENO), "redirect stderr");
  must(dup2(entry.output, STDOUT_FILENO), "redirect stdout");
  must(fchmod(entry.output, 0622), "make /dev/stdout writable for all users");
  // An empty pipe, since the container could change the mode of the host's /dev/null.
  int input[2];
  must(pipe(input), "create stdin");
  must(dup2(input[0], STDIN_FILENO), "redirect stdin");
  must(setsid(), "start a session");
  umask(022);
  write_file("/proc/self/oom_score_adj", oom_score);
  for (; *cgroup_files != NULL; cgroup_files++) write_file(*cgroup_files, "0");
  leave_host(&entry);
  // A link through /proc/PID/root would lead this privileged process back to the host.
  int place = clinux_open_path(AT_FDCWD, directory, RESOLVE_NO_MAGICLINKS);
  if (place < 0 || fchdir(place) < 0) give_up("enter ", directory);
  become_user(&entry, groups);
  hold_capabilities(entry.capabilities | borrowed_capabilities(&entry));
  // Nobody else would end a command that hangs. A change of user resets this too.
  must(prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0), "set the parent-death signal");
  if (getppid() != parent) _exit(126);
  // Only a child is born into the joined process namespace, and so seen by the container.
  pid_t command = vfork();
  if (command == 0) run_command(&entry, filter, programs, arguments, environment);
  must(command, "fork");
  int status;
  must(waitpid(command, &status, 0), "wait");
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

// Seccomp

int clinux_seccomp_filter(int pid, uint8_t *filter) {
  if (ptrace(PTRACE_SEIZE, pid, 0, 0) < 0 || ptrace(PTRACE_INTERRUPT, pid, 0, 0) < 0) return -errno;
  // WNOWAIT leaves an exit to the one who reaps the process.
  siginfo_t stop;
  while (waitid(P_PID, pid, &stop, WSTOPPED | WEXITED | WNOWAIT | __WALL) < 0) {
    if (errno != EINTR) return -errno;
  }
  long count = ptrace(PTRACE_SECCOMP_GET_FILTER, pid, 0, filter);
  int outcome = count < 0 ? -errno : (int)(count * sizeof(struct sock_filter));
  if (ptrace(PTRACE_SECCOMP_GET_FILTER, pid, 1, NULL) >= 0) outcome = -ENOTSUP;
  // A signal may have stopped it before the interruption did; that signal is handed on.
  long pending = stop.si_status >> 8 == 0 ? stop.si_status : 0;
  ptrace(PTRACE_DETACH, pid, 0, pending);
  return outcome;
}

// Mounts and devices

static int clone_mount(const char *path, struct mount_attr attributes) {
  int tree = syscall(SYS_open_tree, AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  if (tree < 0) return -errno;
  attributes.propagation = MS_PRIVATE;
  if (syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0) {
    return tree;
  }
  int error = errno;
  close(tree);
  return -error;
}

int clinux_read_only_view(const char *path) {
  return clone_mount(path, (struct mount_attr){.attr_set = MOUNT_ATTR_RDONLY});
}

int clinux_bind_shifted(const char *source, const char *target, int user_namespace, int read_only) {
  struct mount_attr attributes = {.attr_set = MOUNT_ATTR_IDMAP, .userns_fd = user_namespace};
  if (read_only) attributes.attr_set |= MOUNT_ATTR_RDONLY;
  int tree = clone_mount(source, attributes);
  if (tree < 0) return tree;
  int moved = syscall(SYS_move_mount, tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH);
  int outcome = moved < 0 ? -errno : 0;
  close(tree);
  return outcome;
}

int clinux_device_node_at(const char *path, struct clinux_device_node *node) {
  struct stat status;
  if (lstat(path, &status) < 0 || !(S_ISBLK(status.st_mode) || S_ISCHR(status.st_mode))) return 0;
  *node = (struct clinux_device_node){S_ISBLK(status.st_mode), major(status.st_rdev),
                                      minor(status.st_rdev),   status.st_mode & 0777,
                                      status.st_uid,           status.st_gid};
  return 1;
}

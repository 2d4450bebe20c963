// A pause process is the first process of a new PID namespace. It sleeps for ever, and the kernel
// reaps its children, because it ignores SIGCHLD.
//
// Containers in that namespace see its root, program, memory and descriptors under /proc/1, and may
// be allowed to trace it. So it holds nothing of the host: its root is a tmpfs with one program of
// a few instructions, it has no privilege, and a filter refuses it nearly every system call.

#define _GNU_SOURCE
#include "CLinux.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#if defined(__x86_64__)
enum { MACHINE = EM_X86_64, SLEEP_CALL = SYS_pause };
#define ARCHITECTURE AUDIT_ARCH_X86_64
#define SLEEP_FOR_EVER "1: mov $34, %eax; syscall; jmp 1b"
#elif defined(__aarch64__)
enum { MACHINE = EM_AARCH64, SLEEP_CALL = SYS_ppoll };
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#define SLEEP_FOR_EVER "1: mov x0, 0; mov x1, 0; mov x2, 0; mov x3, 0; mov x8, 73; svc 0; b 1b"
#else
#error "the pause program is written for x86-64 and arm64"
#endif

__asm__(".pushsection .rodata\n.balign 4\n"
        "clinux_pause_code:\n" SLEEP_FOR_EVER "\nclinux_pause_code_end:\n.popsection");
extern const char clinux_pause_code[] __attribute__((visibility("hidden")));
extern const char clinux_pause_code_end[] __attribute__((visibility("hidden")));

// The user and group of Kubernetes' own pause image.
enum { NOBODY = 65535 };
// The descriptors of a pause process before its exec.
enum { KEPT, GATE, REPORT, DESCRIPTOR_COUNT };

// These steps run between fork and exec. Each answers whether it succeeded, and leaves errno if not.

static int write_program(const char *path) {
  const Elf64_Addr base = 0x400000;
  const ssize_t code_size = clinux_pause_code_end - clinux_pause_code;
  struct {
    Elf64_Ehdr file;
    Elf64_Phdr segment;
  } head = {
      {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
       .e_type = ET_EXEC, .e_machine = MACHINE, .e_version = EV_CURRENT,
       .e_entry = base + sizeof head, .e_ehsize = sizeof head.file,
       .e_phoff = sizeof head.file, .e_phentsize = sizeof head.segment, .e_phnum = 1},
      {.p_type = PT_LOAD, .p_flags = PF_R | PF_X, .p_vaddr = base,
       .p_filesz = sizeof head + code_size, .p_memsz = sizeof head + code_size}};
  int fd = open(path, O_WRONLY | O_CREAT, 0);
  return fd >= 0 && fchmod(fd, 0555) == 0 && write(fd, &head, sizeof head) == sizeof head &&
         write(fd, clinux_pause_code, code_size) == code_size && close(fd) == 0;
}

// Any directory would do as the place of the new root; every host has /proc.
static int leave_host_files(void) {
  return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
         mount("pause", "/proc", "tmpfs", 0, "mode=755,size=64k") == 0 && chdir("/proc") == 0 &&
         write_program("pause") && syscall(SYS_pivot_root, ".", ".") == 0 &&
         umount2(".", MNT_DETACH) == 0 && chdir("/") == 0 &&
         mount(NULL, "/", NULL, MS_REMOUNT | MS_RDONLY | MS_NOSUID | MS_NODEV, NULL) == 0;
}

static int join(int namespace) { return namespace < 0 || setns(namespace, 0) == 0; }

static int place_descriptors(int kept, int gate, int *report) {
  // Where nothing is to be kept, the gate fills that place until the exec.
  int moved[] = {[KEPT] = kept < 0 ? gate : kept, [GATE] = gate, [REPORT] = *report};
  for (int i = 0; i < DESCRIPTOR_COUNT; i++) {
    if ((moved[i] = fcntl(moved[i], F_DUPFD, DESCRIPTOR_COUNT)) < 0) return 0;
  }
  for (int i = 0; i < DESCRIPTOR_COUNT; i++) {
    if (dup3(moved[i], i, i == KEPT && kept >= 0 ? 0 : O_CLOEXEC) < 0) return 0;
  }
  *report = REPORT;
  return syscall(SYS_close_range, DESCRIPTOR_COUNT, ~0u, 0) == 0;
}

static int give_up_privileges(void) {
  struct sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 0, 5),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SLEEP_CALL, 4, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_execve, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_write, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_exit_group, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {.len = sizeof steps / sizeof *steps, .filter = steps};
  return syscall(SYS_setgroups, 0, NULL) == 0 && syscall(SYS_setgid, NOBODY) == 0 &&
         syscall(SYS_setuid, NOBODY) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

static _Noreturn void report_and_end(int report, int value) {
  _exit(write(report, &value, sizeof value) == sizeof value ? 0 : 127);
}

static _Noreturn void run_pause(void) {
  char go;
  if (read(GATE, &go, 1) != 1) _exit(125);
  signal(SIGCHLD, SIG_IGN);
  if (setsid() >= 0 && give_up_privileges()) {
    execve("/pause", (char *[]){"/pause", NULL}, (char *[]){NULL});
  }
  report_and_end(REPORT, errno);
}

// A PID namespace belongs to the user namespace of its maker, so a short-lived child makes it.
static _Noreturn void run_maker(struct clinux_pause pause, int gate, int report) {
  int is_ready = leave_host_files() && join(pause.network) && join(pause.ipc) && join(pause.uts) &&
                 join(pause.users) && place_descriptors(pause.kept, gate, &report);
  int pid = is_ready ? syscall(SYS_clone, CLONE_NEWPID | CLONE_PARENT | SIGCHLD, 0, 0, 0, 0) : -1;
  if (pid == 0) run_pause();
  report_and_end(report, pid < 0 ? -errno : pid);
}

int clinux_pause_gated(struct clinux_pause pause, struct clinux_gate *gate) {
  int go[2] = {-1, -1}, report[2] = {-1, -1};
  pid_t maker = pipe2(go, O_CLOEXEC) == 0 && pipe2(report, O_CLOEXEC) == 0 ? fork() : -1;
  if (maker == 0) run_maker(pause, go[0], report[1]);
  int outcome = maker < 0 ? -errno : -ECHILD;
  close(go[0]);
  close(report[1]);
  *gate = (struct clinux_gate){.reader = -1, .writer = go[1], .report = report[0]};
  int status;
  if (maker > 0 && clinux_wait(maker, 1, &status) == maker && status == 0) {
    if (read(report[0], &outcome, sizeof outcome) < 0) outcome = -errno;
  }
  if (outcome < 0) clinux_gate_drop(gate);
  return outcome;
}

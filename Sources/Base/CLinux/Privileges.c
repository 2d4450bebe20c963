#define _GNU_SOURCE
#include "Privileges.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/sched/types.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

int clinux_replace_root(const char *path) {
  if (chdir(path) < 0) return -errno;
  if (syscall(SYS_pivot_root, ".", ".") == 0) {
    if (umount2(".", MNT_DETACH) < 0) return -errno;
  } else if (errno != EINVAL || mount(".", "/", NULL, MS_MOVE, NULL) < 0 || chroot(".") < 0) {
    // EINVAL means that the root is an initramfs, which can only be covered.
    return -errno;
  }
  return chdir("/") < 0 ? -errno : 0;
}

static int drop_bounding_set(void) {
  int number = 0;
  while (prctl(PR_CAPBSET_DROP, number, 0, 0, 0) == 0) number++;
  // EINVAL means that the kernel has no capability with this number.
  return errno == EINVAL ? 0 : -1;
}

int clinux_become_user(uint32_t id, const uint32_t *groups, size_t group_count,
                       uint64_t capabilities) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct halves[2] = {
      {.effective = capabilities, .permitted = capabilities},
      {.effective = capabilities >> 32, .permitted = capabilities >> 32}};
  // A change of user clears the parent-death signal.
  int death_signal;
  // The saved user ID 0 keeps the capabilities. Unlike capset, its change applies to all threads.
  int is_done = prctl(PR_GET_PDEATHSIG, &death_signal) == 0 &&
                prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && drop_bounding_set() == 0 &&
                setgroups(group_count, groups) == 0 && setresgid(id, id, id) == 0 &&
                setresuid(id, id, capabilities ? 0 : id) == 0 &&
                syscall(SYS_capset, &header, halves) == 0 &&
                prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == 0 &&
                prctl(PR_SET_PDEATHSIG, death_signal, 0, 0, 0) == 0;
  return is_done ? 0 : -errno;
}

int clinux_set_priority(int32_t nice, uint64_t slice_nanoseconds) {
  struct sched_attr attributes = {
      .size = sizeof attributes, .sched_nice = nice, .sched_runtime = slice_nanoseconds};
  return syscall(SYS_sched_setattr, 0, &attributes, 0) < 0 ? -errno : 0;
}

int clinux_leads_session(void) { return getsid(0) == getpid(); }

int clinux_release_privileges(void) {
  uid_t real, effective, saved;
  if (getresuid(&real, &effective, &saved) < 0) return -errno;
  return saved == effective || setresuid(-1, -1, effective) == 0 ? 0 : -errno;
}

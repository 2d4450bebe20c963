#define _GNU_SOURCE
#include "Mount.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

int clinux_mount(const char *source, const char *target, const char *type, uint64_t flags,
                 const char *options) {
  int outcome = mount(source, target, *type ? type : NULL, flags, *options ? options : NULL);
  return outcome < 0 ? -errno : 0;
}

int clinux_unmount(const char *target) {
  return umount2(target, MNT_DETACH | UMOUNT_NOFOLLOW) < 0 ? -errno : 0;
}

int clinux_is_mount_point(const char *path) {
  struct statx status;
  if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, 0, &status) < 0) return -errno;
  return (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

int clinux_set_owner(const char *path, int64_t user, int64_t group) {
  return lchown(path, (uid_t)user, (gid_t)group) < 0 ? -errno : 0;
}

int clinux_set_group(int fd, uint32_t group) {
  return fchownat(fd, "", (uid_t)-1, group, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

int clinux_make_node(const char *path, uint32_t mode, uint32_t major, uint32_t minor) {
  return mknod(path, mode, makedev(major, minor)) < 0 ? -errno : 0;
}

int clinux_open_path(int directory, const char *path, uint64_t resolve) {
  struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = resolve};
  // A rename or a mount anywhere on the host makes the kernel give up on a "..".
  for (int tries = 0; tries < 128; tries++) {
    int opened = syscall(SYS_openat2, directory, path, &how, sizeof how);
    if (opened >= 0) return opened;
    if (errno != EAGAIN) break;
  }
  return -errno;
}

void clinux_spread_directories(const char *path) {
  int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return;
  int flags;
  if (ioctl(directory, FS_IOC_GETFLAGS, &flags) == 0) {
    flags |= FS_TOPDIR_FL;
    ioctl(directory, FS_IOC_SETFLAGS, &flags);
  }
  close(directory);
}

int clinux_memory_file(const char *name, int is_executable) {
  // MFD_EXEC came with Linux 6.3, before which every such file is executable.
  const unsigned executable = is_executable ? 0x10 : 0, flags = MFD_CLOEXEC | MFD_ALLOW_SEALING;
  int fd = memfd_create(name, flags | executable);
  if (fd < 0 && errno == EINVAL) fd = memfd_create(name, flags);
  return fd < 0 ? -errno : fd;
}

int clinux_seal(int fd) {
  int seals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
  return fcntl(fd, F_ADD_SEALS, seals) < 0 ? -errno : 0;
}

// Mounts, and the attributes of files that only containers need.

#ifndef CLINUX_MOUNT_H
#define CLINUX_MOUNT_H

#include <stddef.h>
#include <stdint.h>

// An empty `type` or `options` stands for none.
int clinux_mount(const char *source, const char *target, const char *type, uint64_t flags,
                 const char *options);
// Detaches lazily, and follows no link at the path's end.
int clinux_unmount(const char *target);
// Answers 1 where something is mounted at the path, else 0.
int clinux_is_mount_point(const char *path);

// Follows no link at the path's end; -1 keeps the user or the group.
int clinux_set_owner(const char *path, int64_t user, int64_t group);
// The descriptor may be one of O_PATH.
int clinux_set_group(int fd, uint32_t group);
int clinux_make_node(const char *path, uint32_t mode, uint32_t major, uint32_t minor);
// Opens as O_PATH by openat2(2), with its RESOLVE_ flags.
int clinux_open_path(int directory, const char *path, uint64_t resolve);
// Sets FS_TOPDIR_FL on a directory, if its file system knows that flag.
void clinux_spread_directories(const char *path);
// Creates an empty file in memory that may be sealed.
int clinux_memory_file(const char *name, int is_executable);
// Forbids every further change to such a file.
int clinux_seal(int fd);

#endif

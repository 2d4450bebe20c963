// The walls of a container: commands that enter them, and the mounts and devices that they need.

#ifndef CLINUX_CONFINEMENT_H
#define CLINUX_CONFINEMENT_H

#include <stddef.h>
#include <stdint.h>

struct clinux_entry {
  // A pidfd of the process whose namespaces are joined.
  int process;
  int joins_users;
  // A pipe that becomes the command's stdout and stderr.
  int output;
  uint32_t uid;
  uint32_t gid;
  size_t group_count;
  // Bit n stands for capability n.
  uint64_t capabilities;
  int no_new_privileges;
  size_t filter_bytes;
};

// Starts a child that leads a session, runs a command in a container and ends with its code. It
// does not wait for the command's start: a step that fails writes why to `output` and ends with 126.
// The first of `programs` that can be executed is. The lists of texts end with NULL.
int clinux_enter(struct clinux_entry entry, const uint32_t *groups, const uint8_t *filter,
                 const char *oom_score, const char *directory, char *const *cgroup_files,
                 char *const *programs, char *const *arguments, char *const *environment);

// The kernel's BPF_MAXINSNS instructions of 8 bytes.
enum { CLINUX_FILTER_BYTES_MAX = 4096 * 8 };
// Copies the only seccomp filter of a process, which is stopped meanwhile. Answers its bytes.
int clinux_seccomp_filter(int pid, uint8_t *filter);

// Opens a file through a read-only mount of its own, which is attached nowhere.
int clinux_read_only_view(const char *path);
// Binds a file or directory, with its owners shifted as the user namespace maps them.
int clinux_bind_shifted(const char *source, const char *target, int user_namespace, int read_only);

struct clinux_device_node {
  int is_block;
  uint32_t major, minor, mode, uid, gid;
};

// Answers 1 where the path itself is a device, else 0.
int clinux_device_node_at(const char *path, struct clinux_device_node *node);

#endif

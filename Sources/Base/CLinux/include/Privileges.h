// Changes of the calling process's user, root directory and priority.

#ifndef CLINUX_PRIVILEGES_H
#define CLINUX_PRIVILEGES_H

#include <stddef.h>
#include <stdint.h>

// Makes the mount at `path` the root directory, and detaches all other mounts.
int clinux_replace_root(const char *path);

// Sets the user and the group to `id`, and sets no_new_privs. The process must have one thread.
// It keeps the `capabilities` until it calls `clinux_release_privileges`.
int clinux_become_user(uint32_t id, const uint32_t *groups, size_t group_count,
                       uint64_t capabilities);
int clinux_release_privileges(void);

// Sets the nice value and the time slice of the calling thread, sched_setattr(2).
int clinux_set_priority(int32_t nice, uint64_t slice_nanoseconds);
int clinux_leads_session(void);

#endif

// Calls that backups need.

#ifndef CLINUX_BACKUP_H
#define CLINUX_BACKUP_H

#include <stdint.h>

// Calls `found` with each range of free bytes on the device of a mounted file system.
int clinux_free_extents(
    int descriptor, void *context, void (*found)(void *context, uint64_t offset, uint64_t count));
// Removes the file if SIGHUP, SIGINT or SIGTERM ends the process. Replaces the previous path.
int clinux_remove_on_termination(const char *path);

#endif

// Reports of what a thread was doing when it crashed.

#ifndef CLINUX_CRASH_H
#define CLINUX_CRASH_H

#include <stdint.h>

// If the calling thread later crashes while the string at `context` is not empty, logs that string
// to stderr and appends it as a line to the file `path`, unless `path` is empty.
void clinux_report_crashes(const uint8_t *context, const char *path);

// Adds one to `seconds` for each second of the calling thread's CPU time while its context is not
// empty, and aborts when that exceeds `limit`. Returns 0 or a negated errno.
int clinux_abort_stalled_work(int32_t *seconds, int32_t limit);

#endif

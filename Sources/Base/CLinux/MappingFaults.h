// Recovery from SIGBUS in read-only file mappings. Private to this target.
#pragma once

#include <stddef.h>

// A page of a registered mapping reads as zeros if the file was truncated or the disk fails.
void clinux_register_mapping(const void *start, size_t count);
void clinux_unregister_mapping(const void *start);

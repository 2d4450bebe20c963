// Counts references without atomic instructions while the process has only one thread.
//
// Atomic counting takes a fifth of a reconciler process's CPU time. glibc clears
// __libc_single_threaded before it creates a second thread, and libstdc++ relies on it in the same
// way. A release is linked with --wrap for each function here; see Package.swift.

#include <stdint.h>
#include <sys/single_threaded.h>

// The __real_ functions exist only where the linker wraps, and nothing else calls the wrappers.
// Like the runtime, they ignore null and negative words, which include short strings and literals.
#define WRAP(result, name, parameters, arguments)                                  \
  result __real_swift_##name parameters __attribute__((weak));                     \
  result swift_nonatomic_##name parameters;                                        \
  result __wrap_swift_##name parameters {                                          \
    if ((intptr_t)object <= 0) return (result)object;                              \
    return __libc_single_threaded ? swift_nonatomic_##name arguments               \
                                  : __real_swift_##name arguments;                 \
  }

WRAP(void *, retain, (void *object), (object))
WRAP(void, release, (void *object), (object))
WRAP(void *, retain_n, (void *object, uint32_t count), (object, count))
WRAP(void, release_n, (void *object, uint32_t count), (object, count))
WRAP(void *, bridgeObjectRetain, (void *object), (object))
WRAP(void, bridgeObjectRelease, (void *object), (object))

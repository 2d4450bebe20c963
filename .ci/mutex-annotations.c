// Tells ThreadSanitizer when a thread takes or releases a contended Swift Mutex.
//
// That code is in Swift's runtime, which is not instrumented, so each access under such a lock would
// be reported as a race. A suppression would also hide real races with these accesses.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>
#include <stdint.h>

#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"
#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context))

SWIFT void lock(uint32_t thread, SELF void *mutex) __asm__(LOCK);
SWIFT void unlock(SELF void *mutex) __asm__(UNLOCK);

static __typeof__(lock) *runtime_lock;
static __typeof__(unlock) *runtime_unlock;

__attribute__((constructor)) static void find_runtime_functions(void) {
  runtime_lock = dlsym(RTLD_NEXT, LOCK);
  runtime_unlock = dlsym(RTLD_NEXT, UNLOCK);
}

SWIFT void lock(uint32_t thread, SELF void *mutex) {
  runtime_lock(thread, mutex);
  __tsan_acquire(mutex);
}

SWIFT void unlock(SELF void *mutex) {
  __tsan_release(mutex);
  runtime_unlock(mutex);
}

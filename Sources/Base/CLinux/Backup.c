#define _GNU_SOURCE
#include "Backup.h"

#include <errno.h>
#include <limits.h>
#include <linux/fsmap.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

int clinux_free_extents(
    int descriptor, void *context, void (*found)(void *context, uint64_t offset, uint64_t count)) {
  enum { batch = 1024 };
  struct fsmap_head *head = calloc(1, fsmap_sizeof(batch));
  if (!head) return -ENOMEM;
  head->fmh_count = batch;
  head->fmh_keys[1] = (struct fsmap){
      .fmr_device = UINT32_MAX, .fmr_flags = UINT32_MAX, .fmr_physical = UINT64_MAX,
      .fmr_owner = UINT64_MAX, .fmr_offset = UINT64_MAX};
  int result;
  while ((result = ioctl(descriptor, FS_IOC_GETFSMAP, head) < 0 ? -errno : 0) == 0 &&
         head->fmh_entries > 0) {
    for (uint32_t index = 0; index < head->fmh_entries; index++) {
      const struct fsmap *extent = &head->fmh_recs[index];
      if ((extent->fmr_flags & FMR_OF_SPECIAL_OWNER) && extent->fmr_owner == FMR_OWN_FREE) {
        found(context, extent->fmr_physical, extent->fmr_length);
      }
    }
    if (head->fmh_recs[head->fmh_entries - 1].fmr_flags & FMR_OF_LAST) break;
    fsmap_advance(head);
  }
  free(head);
  return result;
}

// The handler can run on another thread at any time, so a path is never freed or changed.
static const char *_Atomic temporary_path;

static void remove_and_terminate(int number) {
  unlink(temporary_path);
  raise(number);
}

int clinux_remove_on_termination(const char *path) {
  const char *copy = strdup(path);
  if (!copy) return -ENOMEM;
  temporary_path = copy;
  const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
  for (size_t index = 0; index < sizeof numbers / sizeof *numbers; index++) {
    struct sigaction action;
    if (sigaction(numbers[index], NULL, &action) < 0) return -errno;
    if (action.sa_handler != SIG_DFL) continue;
    action = (struct sigaction){.sa_handler = remove_and_terminate, .sa_flags = SA_RESETHAND};
    if (sigaction(numbers[index], &action, NULL) < 0) return -errno;
  }
  return 0;
}

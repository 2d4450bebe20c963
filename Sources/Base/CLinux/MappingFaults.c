#define _GNU_SOURCE
#include "MappingFaults.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

struct mapping {
  uintptr_t start;
  size_t count;
  struct mapping *next;
};

static struct mapping *mappings;
// The signal handler may take this lock, because no thread reads a mapped file while holding it.
static atomic_flag is_locked = ATOMIC_FLAG_INIT;
static struct sigaction previous_action;
static uintptr_t page_bytes;

static void lock(void) {
  while (atomic_flag_test_and_set(&is_locked)) continue;
}

static bool is_registered(uintptr_t address) {
  lock();
  struct mapping *entry = mappings;
  while (entry != NULL && address - entry->start >= entry->count) entry = entry->next;
  atomic_flag_clear(&is_locked);
  return entry != NULL;
}

static void handle_fault(int number, siginfo_t *info, void *context) {
  (void)context;
  uintptr_t address = (uintptr_t)info->si_addr;
  if (info->si_code > 0 && is_registered(address)) {
    void *page = (void *)(address & ~(page_bytes - 1));
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
    if (mmap(page, page_bytes, PROT_READ, flags, -1, 0) != MAP_FAILED) return;
  }
  sigaction(number, &previous_action, NULL);
  raise(number);
}

static void install_handler(void) {
  page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);
  struct sigaction action = {.sa_sigaction = handle_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
  sigaction(SIGBUS, &action, &previous_action);
}

void clinux_register_mapping(const void *start, size_t count) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, install_handler);
  struct mapping *entry = malloc(sizeof *entry);
  if (entry == NULL) return;
  lock();
  *entry = (struct mapping){(uintptr_t)start, count, mappings};
  mappings = entry;
  atomic_flag_clear(&is_locked);
}

void clinux_unregister_mapping(const void *start) {
  lock();
  struct mapping **link = &mappings;
  while (*link != NULL && (*link)->start != (uintptr_t)start) link = &(*link)->next;
  struct mapping *entry = *link;
  if (entry != NULL) *link = entry->next;
  atomic_flag_clear(&is_locked);
  free(entry);
}

// A library for LD_PRELOAD that appends the KiB of allocated heap to the file $HEAP_REPORT every
// second. The resident size cannot show a small leak, because a member keeps freed memory for reuse.

#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void *report(void *file) {
  for (;;) {
    struct mallinfo2 heap = mallinfo2();
    fprintf(file, "%zu\n", (heap.uordblks + heap.hblkhd) / 1024);
    fflush(file);
    sleep(1);
  }
}

__attribute__((constructor)) static void start(void) {
  FILE *file = fopen(getenv("HEAP_REPORT"), "a");
  // The thread inherits this mask, so that it receives none of the program's signals.
  sigset_t all, previous;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &previous);
  pthread_t thread;
  if (!file || pthread_create(&thread, NULL, report, file) != 0) abort();
  pthread_sigmask(SIG_SETMASK, &previous, NULL);
}

#define _GNU_SOURCE
#include "Crash.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { HANDLER_STACK_BYTES = 128 * 1024 };

static const int fatal_signals[] = {SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV};
static struct sigaction previous_actions[NSIG];
static __thread const char *thread_context;
static __thread const char *thread_path;
static __thread int32_t *thread_seconds;
static __thread int32_t thread_seconds_max;

static void write_line(int fd, const char *prefix) {
  struct iovec parts[] = {
      {(void *)prefix, strlen(prefix)}, {(void *)thread_context, strlen(thread_context)}, {"\n", 1}};
  (void)!writev(fd, parts, 3);
}

static void report(int number) {
  if (thread_context != NULL && thread_context[0] != 0) {
    write_line(STDERR_FILENO, "fatal: crashed while processing ");
    int fd = open(thread_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) write_line(fd, "");
    // One crash can raise a second signal.
    thread_context = NULL;
  }
  sigaction(number, &previous_actions[number], NULL);
  raise(number);
}

static void install_handlers(void) {
  struct sigaction action = {.sa_handler = report, .sa_flags = SA_ONSTACK};
  for (size_t index = 0; index < sizeof fatal_signals / sizeof *fatal_signals; index++) {
    sigaction(fatal_signals[index], &action, &previous_actions[fatal_signals[index]]);
  }
}

void clinux_report_crashes(const uint8_t *context, const char *path) {
  thread_context = (const char *)context;
  thread_path = strdup(path);
  // After a stack overflow the handler cannot run on the thread's own stack.
  stack_t stack = {.ss_sp = malloc(HANDLER_STACK_BYTES), .ss_size = HANDLER_STACK_BYTES};
  if (stack.ss_sp != NULL) sigaltstack(&stack, NULL);
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, install_handlers);
}

static void count_second(int number) {
  (void)number;
  if (thread_context == NULL || thread_context[0] == 0) return;
  if (++*thread_seconds <= thread_seconds_max) return;
  write_line(STDERR_FILENO, "fatal: CPU time limit exceeded while processing ");
  abort();
}

int clinux_abort_stalled_work(int32_t *seconds, int32_t limit) {
  thread_seconds = seconds;
  thread_seconds_max = limit;
  struct sigaction action = {.sa_handler = count_second, .sa_flags = SA_RESTART};
  struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
  event._sigev_un._tid = gettid();
  if (sigaction(SIGVTALRM, &action, NULL) != 0) return -errno;
  // A thread of a pool may have all signals blocked.
  sigset_t alarm;
  sigemptyset(&alarm);
  sigaddset(&alarm, SIGVTALRM);
  pthread_sigmask(SIG_UNBLOCK, &alarm, NULL);
  timer_t timer;
  if (timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &timer) != 0) return -errno;
  struct itimerspec period = {.it_interval = {.tv_sec = 1}, .it_value = {.tv_sec = 1}};
  return timer_settime(timer, 0, &period, NULL) == 0 ? 0 : -errno;
}

// A small service that answers each connection with its name, and calls others by theirs.
//
//     service POD NAME CALLEE...
//
// Each call looks the name up and connects anew, and is never repeated. Its outcome is one line of
// /tally/calls: the callee, and "ok" or the step that failed.

#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

enum { PORT = 8080, PAUSE_SECONDS = 2, PATIENCE_SECONDS = 1 };

static void *serve(void *name) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  // A container that is restarted finds the connections of its last run in TIME_WAIT.
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) exit(1);
  for (;;) {
    int caller = accept(listener, NULL, NULL);
    send(caller, name, strlen(name), MSG_NOSIGNAL);
    close(caller);
  }
}

static const char *converse(int connection, const struct addrinfo *place, const char *callee) {
  struct timeval patience = {.tv_sec = PATIENCE_SECONDS};
  setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (connect(connection, place->ai_addr, place->ai_addrlen)) return "connect";
  char answer[64] = {0};
  if (read(connection, answer, sizeof answer - 1) <= 0) return "read";
  return strcmp(answer, callee) ? "wrong-service" : "ok";
}

static const char *call(const char *callee) {
  struct addrinfo wanted = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *place;
  if (getaddrinfo(callee, "80", &wanted, &place)) return "lookup";
  int connection = socket(AF_INET, SOCK_STREAM, 0);
  const char *outcome = converse(connection, place, callee);
  close(connection);
  freeaddrinfo(place);
  return outcome;
}

int main(int count, char **arguments) {
  int tally = open("/tally/calls", O_WRONLY | O_APPEND);
  pthread_t server;
  if (count < 4 || tally < 0 || pthread_create(&server, NULL, serve, arguments[2])) return 1;
  for (int turn = 0;; turn++) {
    sleep(PAUSE_SECONDS);
    const char *callee = arguments[3 + turn % (count - 3)];
    char line[128];
    int length = snprintf(line, sizeof line, "%s %s\n", callee, call(callee));
    if (write(tally, line, length) != length) return 1;
  }
}

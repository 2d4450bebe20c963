// Prints the canonical name and the addresses that the C library finds for a name.
#include <netdb.h>
#include <stdio.h>

int main(int count, char **arguments) {
  struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM}, *found;
  if (count != 2) return 2;
  if (getaddrinfo(arguments[1], NULL, &hints, &found) != 0) return 0;
  puts(found->ai_canonname);
  for (; found != NULL; found = found->ai_next) {
    char text[64];
    getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
    puts(text);
  }
  return 0;
}

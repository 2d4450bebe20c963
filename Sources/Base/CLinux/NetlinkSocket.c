#define _GNU_SOURCE
#include "NetlinkSocket.h"

#include <errno.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

int clinux_netlink_open(int family, int seconds) {
  int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, family);
  if (fd < 0) return -errno;
  struct timeval patience = {.tv_sec = seconds};
  struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
  // An error then has the kernel's words behind it, in place of a copy of the whole request.
  int on = 1;
  if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0 &&
      setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &on, sizeof on) == 0 &&
      setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof on) == 0 &&
      connect(fd, (struct sockaddr *)&kernel, sizeof kernel) == 0) {
    return fd;
  }
  int error = errno;
  close(fd);
  return -error;
}

int clinux_netlink_reserve(int fd, int bytes) {
  if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes) == 0) return 0;
  // The root of a user namespace is held to net.core.wmem_max.
  return setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes) < 0 ? -errno : 0;
}

int clinux_netlink_join(int fd, unsigned group) {
  return setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group, sizeof group) < 0 ? -errno : 0;
}

int clinux_netlink_next_size(int fd, bool waits) {
  ssize_t bytes;
  do {
    bytes = recv(fd, NULL, 0, MSG_PEEK | MSG_TRUNC | (waits ? 0 : MSG_DONTWAIT));
  } while (bytes < 0 && errno == EINTR);
  return bytes < 0 ? -errno : (int)bytes;
}

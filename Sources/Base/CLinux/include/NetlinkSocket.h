// Netlink sockets. Each call answers a negated errno where it fails.
#ifndef CLINUX_NETLINK_SOCKET_H
#define CLINUX_NETLINK_SOCKET_H

#include <stdbool.h>

// Opens a blocking socket that talks to the kernel alone; a read gives up after `seconds`.
int clinux_netlink_open(int family, int seconds);
// Allows datagrams of `bytes` to be sent.
int clinux_netlink_reserve(int fd, int bytes);
int clinux_netlink_join(int fd, unsigned group);
// Tells the size of the next datagram, and leaves it to be read.
int clinux_netlink_next_size(int fd, bool waits);

#endif

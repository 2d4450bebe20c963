// Sockets for Ethernet frames; packet(7). Each call answers a negated errno where it fails.
#ifndef CLINUX_FRAME_SOCKET_H
#define CLINUX_FRAME_SOCKET_H

#include <stdint.h>

// Opens a non-blocking socket for the frames of one type on one link. Of IPv6 it receives only
// neighbour solicitations.
int clinux_frame_open(int link, uint16_t type);
// Lets the link's device accept frames for a multicast address of 6 bytes.
int clinux_frame_join(int fd, int link, const uint8_t *group);
// Opens a socket that keeps the host in an IPv6 multicast group, whose address has 16 bytes.
int clinux_group_open(int link, const uint8_t *group);

#endif

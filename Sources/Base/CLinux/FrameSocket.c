#define _GNU_SOURCE
#include "FrameSocket.h"

#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int give_up(int fd) {
  int error = errno;
  close(fd);
  return -error;
}

int clinux_frame_open(int link, uint16_t type) {
  // Without a type the socket receives nothing, until it has its filter and is bound.
  int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return -errno;
  struct sock_filter steps[] = {
      // The frames of a VLAN also come by the device below it.
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_AD_OFF + SKF_AD_IFINDEX),
      BPF_JUMP(BPF_JMP | BPF_JEQ, link, 0, 8),
      // A device in promiscuous mode also sees what is meant for other hosts.
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_AD_OFF + SKF_AD_PKTTYPE),
      BPF_JUMP(BPF_JMP | BPF_JGE, PACKET_OTHERHOST, 6, 0),
      BPF_STMT(BPF_JMP | BPF_JA, type == ETHERTYPE_IPV6 ? 0 : 4),
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETHER_HDR_LEN + 6),
      BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMPV6, 0, 3),
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETHER_HDR_LEN + 40),
      BPF_JUMP(BPF_JMP | BPF_JEQ, ND_NEIGHBOR_SOLICIT, 0, 1),
      BPF_STMT(BPF_RET, ETHER_MAX_LEN),
      BPF_STMT(BPF_RET, 0),
  };
  struct sock_fprog filter = {.len = sizeof steps / sizeof *steps, .filter = steps};
  struct sockaddr_ll place = {
      .sll_family = AF_PACKET, .sll_protocol = htons(type), .sll_ifindex = link};
  if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) < 0) return give_up(fd);
  return bind(fd, (struct sockaddr *)&place, sizeof place) < 0 ? give_up(fd) : fd;
}

int clinux_frame_join(int fd, int link, const uint8_t *group) {
  struct packet_mreq wish = {
      .mr_ifindex = link, .mr_type = PACKET_MR_MULTICAST, .mr_alen = ETHER_ADDR_LEN};
  memcpy(wish.mr_address, group, ETHER_ADDR_LEN);
  return setsockopt(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &wish, sizeof wish) < 0 ? -errno : 0;
}

int clinux_group_open(int link, const uint8_t *group) {
  int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  struct ipv6_mreq wish = {.ipv6mr_interface = link};
  memcpy(&wish.ipv6mr_multiaddr, group, sizeof wish.ipv6mr_multiaddr);
  return setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &wish, sizeof wish) < 0 ? give_up(fd) : fd;
}

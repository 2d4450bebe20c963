import Base
import EventLoop
import Linux
import Netlink

/// Records when the kernel announces an nftables transaction, as `nft monitor` does.
final class CommitWatch: EventSource {
  private let socket: NetlinkSocket
  private let loop: EventLoop
  private var outcome: Result<Instant, Errno>?

  /// NFNLGRP_NFTABLES.
  private static let group: UInt32 = 7
  /// NFT_MSG_NEWGEN is the last message about a transaction.
  private static let newGeneration: UInt16 = 10 << 8 | 15

  init(loop: EventLoop) throws {
    self.loop = loop
    socket = try NetlinkSocket(.netfilter)
    try socket.join(group: Self.group)
    try loop.register(socket.rawValue, .readable, self)
  }

  /// Returns the time of the next commit since the previous call, or nil on timeout.
  func next() throws -> Instant? {
    _ = loop.run(atMost: BenchNode.timeout) { outcome != nil }
    return try outcome.take()?.get()
  }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    do {
      let messages = try socket.receivePending().messages
      if messages.contains(where: { $0.type == Self.newGeneration }) {
        outcome = .success(Machine.now())
      }
    } catch {
      outcome = .failure(error)
    }
  }

  func close() { loop.deregister(socket.rawValue) }
}

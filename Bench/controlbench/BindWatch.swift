import Base
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// Watches a namespace's pods, and records when each is first seen bound to a node.
actor BindWatch: LoopActor {
  nonisolated let loop: EventLoop
  private let prefix: Bytes
  /// The bind times by pod name.
  private(set) var times: [String: Instant] = [:]

  private static let nodeField = Bytes(#""nodeName":"#)

  init(namespace: String, loop: EventLoop) {
    self.loop = loop
    prefix = Bytes("/registry/pods/\(namespace)/")
  }

  /// Watches until `count` pods are bound.
  func follow(_ client: StoreClient, from revision: Int64, until count: Int) async throws {
    let end = Bytes(prefix.array.dropLast() + [UInt8(ascii: "0")])
    for try await batch in client.watch(
      WatchCreateRequest(key: prefix, rangeEnd: end, startRevision: revision))
    {
      let now = Machine.now()
      for case let entry? in batch.events.map(\.kv) where entry.version > 1 {
        let name = entry.key.dropFirst(prefix.count).text
        if times[name] == nil, entry.value.contains(Self.nodeField) {
          times[name] = now
        }
      }
      if times.count == count { return }
    }
  }
}

extension Bytes {
  /// Searches for a byte string. Parsing each pod instead would take CPU from the servers under
  /// test.
  func contains(_ part: Bytes) -> Bool {
    var start = 0
    while let found = firstOffset(from: start, where: { $0 == part[1] }) {
      if found > 0, dropFirst(found - 1).hasPrefix(part) { return true }
      start = found + 1
    }
    return false
  }
}

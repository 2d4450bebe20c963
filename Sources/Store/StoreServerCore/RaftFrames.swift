import Base
import Raft

/// Makes frames of the messages between Raft nodes. What several followers lack of the log is
/// encoded once for all of them: each frame has its own head, and shares the rest.
struct RaftFrames {
  /// Of the last append in this turn.
  private var entries: EncodedEntries?

  mutating func frame(_ message: Message) -> [Bytes] {
    guard case .append(_, let entries, _) = message.body, !entries.isEmpty else {
      return [PeerFrame.raft(message).encoded()]
    }
    let encoded: EncodedEntries
    if let cached = self.entries, cached.matches(entries) {
      encoded = cached
    } else {
      encoded = EncodedEntries(entries)
      self.entries = encoded
    }
    return [PeerFrame.encodedHeader(of: message)] + encoded.chunks
  }

  /// Followers that need the same later get it anew: the memory is not kept for them.
  mutating func clearCache() { entries = nil }
}

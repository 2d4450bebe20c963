import Base
import Raft

/// Encodes Raft messages as frames. Entries that several followers need are encoded once: each
/// frame has its own header and shares the rest.
struct RaftFrameEncoder {
  /// The encoded entries of the last append since `clearCache`.
  private var entries: EncodedEntries?

  mutating func encodeFrame(_ message: Message) -> [Bytes] {
    guard case .append(_, let entries, _) = message.body, !entries.isEmpty else {
      return [PeerFrame.raft(message).encoded()]
    }
    let encoded = self.entries.flatMap { $0.matches(entries) ? $0 : nil } ?? EncodedEntries(entries)
    self.entries = encoded
    return [PeerFrame.encodedHeader(of: message)] + encoded.chunks
  }

  /// Releases the cached entries at the end of `StoreMember.step`.
  mutating func clearCache() { entries = nil }
}

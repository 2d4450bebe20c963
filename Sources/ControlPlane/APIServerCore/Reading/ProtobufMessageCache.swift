import Base
import Objects

/// The protobuf messages of recently listed objects, shared by lists and by the initial events of
/// watches.
///
/// A full cache evicts nothing, because a list that is larger than the cache would then never get a
/// cache hit. The whole cache expires instead.
struct ProtobufMessageCache: Sendable {
  static let bytesMax = 64 << 20
  static let lifetime = Duration.seconds(60)

  private struct Key: Hashable {
    let object: ObjectKey
    /// The API version of the message, which differs for metadata-only responses.
    let apiVersion: String
  }

  private struct Entry {
    let revision: Int64
    /// The stored JSON. It is compared because a node's Lease changes without a new revision.
    let value: Bytes
    var message: Bytes

    /// The estimated memory use. The JSON counts too, because only this entry retains it after the
    /// object has changed.
    var size: Int { value.count + message.count + 200 }
  }

  private var entries: [Key: Entry] = [:]
  private var recentValues: RecentFieldValues? = RecentFieldValues()
  private(set) var size = 0
  private(set) var expiry: Instant?

  /// Returns an object's message, or nil if it has no protobuf form.
  mutating func message(of state: ObjectAtRevision, as kind: Kind, _ format: ResponseFormat) -> (
    bytes: Bytes, wasCached: Bool
  )? {
    let key = Key(object: state.key, apiVersion: format.objectType(of: kind).apiVersion)
    if let entry = entries[key] {
      if entry.revision == state.revision, entry.value == state.value {
        return (entry.message, true)
      }
      (entries[key], size) = (nil, size - entry.size)
    }
    guard let message = format.protobufMessage(of: state, as: kind, reusing: &recentValues) else {
      return nil
    }
    var entry = Entry(revision: state.revision, value: state.value, message: message)
    if size + entry.size <= Self.bytesMax {
      // The message's own buffer is as large as the JSON, which is up to twice as long.
      var copy = ByteBuffer(capacity: message.count)
      copy.write(message)
      entry.message = copy.take()
      (entries[key], size) = (entry, size + entry.size)
    }
    return (message, false)
  }

  mutating func removeExpired(_ now: Instant) {
    if let expiry, expiry <= now { self = ProtobufMessageCache() }
    if expiry == nil, size > 0 { expiry = now + Self.lifetime }
  }
}

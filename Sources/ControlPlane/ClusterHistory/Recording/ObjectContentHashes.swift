import Base
import JSON

/// Hashes that detect whether a write has changed the recorded content of an object.
///
/// They use a secret seed in each process, so that a change cannot be hidden behind a collision.
struct ObjectContentHashes {
  /// The hash of the stored text; see `contentHash`. If it is unchanged, so is the content, so most
  /// status updates need no parsing.
  let text: Int
  /// The hash of the desired state, independent of field order.
  let content: Int
  let recordedStatus: Int

  private static let status: Bytes = #""status":{"#
  private static let managedFields: Bytes = #""managedFields":["#
  private static let metadata: Bytes = #""metadata":{"#

  init(text: Int, _ object: JSONObject, in collection: Bytes) {
    var hasher = Hasher()
    hasher.combine(HistoryContentFilter.desiredStateFields(object))
    hasher.combine(HistoryContentFilter.isFinished(object, in: collection))
    (self.text, content) = (text, hasher.finalize())
    var statusHasher = Hasher()
    statusHasher.combine(UndoStatusFields(of: object, in: collection))
    recordedStatus = statusHasher.finalize()
  }

  /// Hashes a stored value without its managed fields. The status is included only for pods and
  /// workloads. A status update of a custom resource without a status subresource is still
  /// detected, because it changes the generation.
  static func contentHash(of value: Bytes, in collection: Bytes) -> Int {
    let (bytes, needsStatus) = (value.array, HistoryContentFilter.hasPods(collection))
    var hasher = Hasher()
    var (offset, hashed, depth, isInMetadata) = (0, 0, 0, false)
    var skippedDepth: Int?
    func isPrecededBy(_ name: Bytes) -> Bool {
      value.prefix(offset + 1).dropFirst(max(0, offset + 1 - name.count)) == name
        && bytes[max(0, offset - name.count)] != UInt8(ascii: "\\")
    }
    while offset < bytes.count {
      switch bytes[offset] {
      case UInt8(ascii: "\""):
        offset += 1
        while offset < bytes.count, bytes[offset] != UInt8(ascii: "\"") {
          offset += bytes[offset] == UInt8(ascii: "\\") ? 2 : 1
        }
      case UInt8(ascii: "{"), UInt8(ascii: "["):
        if depth == 1 { isInMetadata = isPrecededBy(metadata) }
        if depth == 1 && !needsStatus && isPrecededBy(status)
          || depth == 2 && isInMetadata && isPrecededBy(managedFields)
        {
          hasher.combine(value[hashed..<offset])
          skippedDepth = depth
        }
        depth += 1
      case UInt8(ascii: "}"), UInt8(ascii: "]"):
        depth -= 1
        if depth == skippedDepth { (hashed, skippedDepth) = (offset, nil) }
      default: break
      }
      offset += 1
    }
    hasher.combine(value.dropFirst(hashed))
    return hasher.finalize()
  }
}

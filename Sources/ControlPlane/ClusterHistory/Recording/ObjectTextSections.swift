import Base
import JSON

/// The positions of the large parts of a stored value, so that each can be hashed or left out
/// without parsing it. The value need not be valid JSON.
struct ObjectTextSections {
  private static let statusStart: Bytes = #""status":{"#
  private static let managedFieldsStart: Bytes = #""managedFields":["#
  private static let metadataStart: Bytes = #""metadata":{"#

  private enum Role {
    case status
    case managedFields
    /// Any other object or array at the second level, such as `spec.template`.
    case desiredState
  }

  private let value: Bytes
  /// The ranges between the brackets of each section, in ascending order.
  private var sections: [(role: Role, range: Range<Int>)] = []

  init(_ text: Bytes) {
    let bytes = text.array
    value = Bytes(bytes)
    var (offset, depth, isInMetadata) = (0, 0, false)
    while offset < bytes.count {
      switch bytes[offset] {
      case UInt8(ascii: "\""): offset = bytes.jsonStringEnd(from: offset) ?? bytes.count
      case UInt8(ascii: "{"), UInt8(ascii: "["):
        guard depth == 2 || depth == 1 && hasText(Self.statusStart, endingAt: offset) else {
          isInMetadata = depth == 1 && hasText(Self.metadataStart, endingAt: offset)
          (offset, depth) = (offset + 1, depth + 1)
          continue
        }
        guard let end = bytes.jsonValueEnd(from: offset) else { return }
        let isManagedFields = isInMetadata && hasText(Self.managedFieldsStart, endingAt: offset)
        let role: Role = depth == 1 ? .status : isManagedFields ? .managedFields : .desiredState
        sections.append((role, offset + 1..<end - 1))
        offset = end
      case UInt8(ascii: "}"), UInt8(ascii: "]"): (offset, depth) = (offset + 1, depth - 1)
      case 0...0x20 where depth == 1:
        // White space could hide the status, so such a value is used as a whole.
        sections = []
        return
      default: offset += 1
      }
    }
  }

  /// Whether `start` ends with the byte at `offset`, and its first quotation mark is not escaped.
  private func hasText(_ start: Bytes, endingAt offset: Int) -> Bool {
    offset >= start.count && value[offset + 1 - start.count..<offset + 1] == start
      && value[offset - start.count] != UInt8(ascii: "\\")
  }

  /// The hash of the text without the status and the managed fields.
  var desiredStateHash: Int {
    var hasher = Hasher()
    for piece in pieces(without: { $0 != .desiredState }) { hasher.combine(piece) }
    return hasher.finalize()
  }

  var statusHash: Int {
    var hasher = Hasher()
    for section in sections where section.role == .status { hasher.combine(value[section.range]) }
    return hasher.finalize()
  }

  /// The object with an empty status and no managed fields.
  var desiredState: JSONObject { object(without: { $0 != .desiredState }) }

  /// The object with its status, in which all other objects and arrays at the second level are
  /// empty. It still has fields such as `metadata.generation` and `spec.replicas`.
  var statusAndScalars: JSONObject { object(without: { $0 != .status }) }

  private func object(without isOmitted: (Role) -> Bool) -> JSONObject {
    HistoryContentFilter.object(in: Bytes(joining: pieces(without: isOmitted)))
  }

  private func pieces(without isOmitted: (Role) -> Bool) -> [Bytes] {
    var (pieces, start) = ([Bytes](), 0)
    for section in sections where isOmitted(section.role) {
      pieces.append(value[start..<section.range.lowerBound])
      start = section.range.upperBound
    }
    pieces.append(value.dropFirst(start))
    return pieces
  }
}

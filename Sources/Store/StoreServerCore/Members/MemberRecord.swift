import Base
import EtcdAPI
import Protobuf

/// The record that each member publishes about itself. It is etcd's `Member` message with more
/// fields, which the first release skips.
struct MemberRecord: Equatable {
  var member = Member()
  /// The newest log format that the member supports.
  var format: UInt64 = 1
  /// Whether the member responds to hash requests. Earlier releases skip this field.
  var comparesHashes = false
  /// Whether the member accepts frames for requests up to `MemberLimits.requestBytesCeiling`.
  var acceptsLargeFrames = false

  private static let formatField: UInt32 = 100
  private static let comparesHashesField: UInt32 = 101
  private static let largeFramesField: UInt32 = 110

  var encoded: Bytes {
    var buffer = ByteBuffer()
    member.encode(into: &buffer)
    if format > 1 { buffer.write(varint: format, field: Self.formatField) }
    if comparesHashes { buffer.write(varint: 1, field: Self.comparesHashesField) }
    if acceptsLargeFrames { buffer.write(varint: 1, field: Self.largeFramesField) }
    return buffer.take()
  }
}

extension MemberRecord {
  /// Decodes a published member record. Returns nil if this release cannot read its format.
  init?(decoding bytes: Bytes) {
    do throws(ProtobufError) {
      self.init(member: try Member(decoding: bytes))
      var reader = ProtobufReader(bytes)
      while let field = try reader.nextField() {
        switch field.number {
        case Self.formatField: format = try reader.readUInt64(field)
        case Self.comparesHashesField: comparesHashes = try reader.readUInt64(field) != 0
        case Self.largeFramesField: acceptsLargeFrames = try reader.readUInt64(field) != 0
        default: try reader.skip(field)
        }
      }
    } catch {
      return nil
    }
  }
}

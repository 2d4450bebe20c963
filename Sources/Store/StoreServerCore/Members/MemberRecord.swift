import Base
import EtcdAPI
import Protobuf

/// The record that each member publishes about itself. It is etcd's `Member` message with more
/// fields.
struct MemberRecord: Equatable {
  var member = Member()
  /// The newest log format that the member supports.
  var format: UInt64 = 1

  private static let formatField: UInt32 = 100
  /// Members of version 0.1.14 send hash requests and large frames only to members that set these.
  private static let featureFields: [UInt32] = [101, 110]

  var encoded: Bytes {
    var buffer = ByteBuffer()
    member.encode(into: &buffer)
    if format > 1 { buffer.write(varint: format, field: Self.formatField) }
    for field in Self.featureFields { buffer.write(varint: 1, field: field) }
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
        default: try reader.skip(field)
        }
      }
    } catch {
      return nil
    }
  }
}

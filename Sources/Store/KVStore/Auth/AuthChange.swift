public import Base
import Protobuf

/// A change of users, roles or whether authentication is enabled: the body of an `auth` command.
public struct AuthChange: Hashable, Sendable {
  /// The raw values are part of the log format.
  public enum Kind: UInt64, Sendable {
    /// Changes nothing, except that the store adopts the token secret if it has none.
    case offerSecret = 0
    case enable, disable
    case addUser, deleteUser, changePassword, grantRole, revokeRole
    case addRole, deleteRole, grantPermission, revokePermission
  }

  let kind: Kind
  /// etcd's request message, in which a password is replaced by its hash.
  let request: Bytes
  /// Random bytes that become the token secret if the store has none.
  let secret: Bytes

  public init(_ kind: Kind, request: Bytes, secret: Bytes) {
    self.kind = kind
    self.request = request
    self.secret = secret
  }

  /// A protobuf message: kind (1), request (2), secret (3).
  public var encoded: Bytes {
    var buffer = ByteBuffer()
    buffer.write(varint: kind.rawValue, field: 1)
    buffer.write(bytes: request, field: 2)
    buffer.write(bytes: secret, field: 3)
    return buffer.take()
  }

  /// Decodes a change. Returns nil for a kind that this release does not know.
  init?(decoding bytes: Bytes) throws(ProtobufError) {
    var (number, request, secret) = (UInt64.max, Bytes(), Bytes())
    var reader = ProtobufReader(bytes)
    while let field = try reader.nextField() {
      switch field.number {
      case 1: number = try reader.readUInt64(field)
      case 2: request = try reader.readBytes(field)
      case 3: secret = try reader.readBytes(field)
      default: try reader.skip(field)
      }
    }
    guard let kind = Kind(rawValue: number) else { return nil }
    self.init(kind, request: request, secret: secret)
  }
}

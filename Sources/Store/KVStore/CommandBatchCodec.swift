public import Base

/// The log encoding of a batch, version 1. The log's own records carry the checksum.
///
/// batch: version (1 byte), cluster milliseconds (varint), wall milliseconds (8 bytes,
/// little-endian), number of commands (varint), commands. command: kind (1 byte), flags (1 byte),
/// origin and request (varints), identity, length-prefixed body. identity: common name, number of
/// organizations, organizations, and for a token the user's name and the auth revision. Each name
/// is prefixed with its length as a varint. `KVCommand.Flags` indicates which parts of the identity
/// are present.
extension CommandBatch {
  static let version: UInt8 = 1

  public func encode(into buffer: inout ByteBuffer) {
    buffer.write(CommandBatch.version)
    buffer.write(varint: clusterMilliseconds)
    buffer.write(littleEndian: wallTime.milliseconds)
    buffer.write(varint: UInt64(commands.count))
    for index in commands.indices { commands[index].encode(into: &buffer) }
  }

  /// Decodes a complete batch. The bodies share the storage of `bytes`.
  public init(decoding bytes: Bytes) throws(KVFormatError) {
    var reader = KVFormatReader(bytes)
    let version = try reader.readUInt8()
    guard version == CommandBatch.version else { throw .unknownVersion(version) }
    clusterMilliseconds = try reader.readVarint()
    wallTime = WallTime(milliseconds: try reader.readInteger(Int64.self))
    let count = try reader.readCount(itemBytesMin: 5)
    commands = []
    commands.reserveCapacity(count)
    for _ in 0..<count { commands.append(try KVCommand(from: &reader)) }
    guard reader.isAtEnd else { throw .trailingBytes(count: reader.remaining) }
  }
}

extension KVCommand {
  /// The flags byte of a command, which gives the kind of client identity. Values above 1 require
  /// log format 4.
  private enum Flags: UInt8 {
    case anonymous = 0
    case certificate = 1
    case certificateUser = 2
    case token = 3
    case invalidToken = 4
  }

  private var flags: Flags {
    guard let identity else { return .anonymous }
    return switch identity.user {
    case nil: .certificate
    case .certificate: .certificateUser
    case .token: .token
    case .invalidToken: .invalidToken
    }
  }

  /// Encodes the command as in a batch. A follower forwards commands to the leader in this form.
  public func encode(into buffer: inout ByteBuffer) {
    buffer.write(kind.rawValue)
    buffer.write(flags.rawValue)
    buffer.write(varint: origin.value)
    buffer.write(varint: request)
    if let identity {
      buffer.write(prefixed: identity.commonName)
      buffer.write(varint: UInt64(identity.organizations.count))
      for organization in identity.organizations { buffer.write(prefixed: organization) }
      if case .token(let name, let revision)? = identity.user {
        buffer.write(prefixed: name)
        buffer.write(varint: revision)
      }
    }
    buffer.write(prefixed: body)
  }

  /// Decodes a command from all of `bytes`.
  public init(decoding bytes: Bytes) throws(KVFormatError) {
    var reader = KVFormatReader(bytes)
    try self.init(from: &reader)
    guard reader.isAtEnd else { throw .trailingBytes(count: reader.remaining) }
  }

  init(from reader: inout KVFormatReader) throws(KVFormatError) {
    let number = try reader.readUInt8()
    guard let kind = Kind(rawValue: number) else { throw .unknownKind(number) }
    let flagsByte = try reader.readUInt8()
    guard let flags = Flags(rawValue: flagsByte) else { throw .invalidFlags(flagsByte) }
    let origin = NodeID(try reader.readVarint())
    let request = try reader.readVarint()
    var identity: ClientIdentity?
    if flags != .anonymous {
      let name = try reader.readLengthPrefixedBytes()
      var organizations: [Bytes] = []
      let count = try reader.readCount(itemBytesMin: 1)
      for _ in 0..<count { organizations.append(try reader.readLengthPrefixedBytes()) }
      let user: ClientIdentity.User? =
        switch flags {
        case .anonymous, .certificate: nil
        case .certificateUser: .certificate
        case .token:
          .token(name: try reader.readLengthPrefixedBytes(), revision: try reader.readVarint())
        case .invalidToken: .invalidToken
        }
      identity = ClientIdentity(commonName: name, organizations: organizations, user: user)
    }
    self.init(
      kind: kind, origin: origin, request: request, identity: identity,
      body: try reader.readLengthPrefixedBytes())
  }
}

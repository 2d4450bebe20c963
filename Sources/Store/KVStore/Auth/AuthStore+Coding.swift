import Base
import EtcdAPI
import Protobuf

/// Users and roles as etcd stores them, and as a part of a checkpoint's manifest.
extension AuthStore {
  var userRecords: [AuthUser] {
    users.sorted { $0.key < $1.key }.map { name, user in
      AuthUser(
        name: name, password: user.passwordHash, roles: user.roles.map(\.text),
        options: AuthUserAddOptions(noPassword: user.hasNoPassword))
    }
  }

  var roleRecords: [AuthRole] {
    roles.sorted { $0.key < $1.key }.map { AuthRole(name: $0.key, keyPermission: $0.value) }
  }

  mutating func insert(user record: Bytes, passwordRevision: UInt64) throws(ProtobufError) {
    let user = try AuthUser(decoding: record.detached)
    users[user.name] = User(
      passwordHash: user.password, hasNoPassword: user.options?.noPassword ?? false,
      roles: user.roles.map { Bytes($0) }.sorted(), passwordRevision: passwordRevision)
  }

  mutating func insert(role record: Bytes) throws(ProtobufError) {
    let role = try AuthRole(decoding: record.detached)
    roles[role.name] = role.keyPermission.sorted { $0.key < $1.key }
  }

  /// Writes the enabled flag (1 byte), revision, disabled revision, token secret, users (password
  /// revision, authpb.User) and roles (authpb.Role). Values are encoded as in `KeySpaceManifest`.
  func encode(into buffer: inout ByteBuffer) {
    buffer.write(isEnabled ? 1 as UInt8 : 0)
    buffer.write(varint: revision)
    buffer.write(varint: disabledRevision)
    buffer.write(prefixed: tokenSecret)
    buffer.write(varint: UInt64(users.count))
    for record in userRecords {
      buffer.write(varint: users[record.name]?.passwordRevision ?? revision)
      buffer.write(prefixed: record.encoded)
    }
    buffer.write(varint: UInt64(roles.count))
    for record in roleRecords { buffer.write(prefixed: record.encoded) }
  }

  init(from reader: inout KVFormatReader) throws(KVFormatError) {
    self.init()
    isEnabled = try reader.readUInt8() != 0
    revision = try reader.readVarint()
    guard revision < 1 << 62 else { throw .outOfRange(revision, offset: reader.offset) }
    disabledRevision = try reader.readVarint()
    tokenSecret = try reader.readLengthPrefixedBytes().detached
    for _ in 0..<(try reader.readCount(itemBytesMin: 2)) {
      let passwordRevision = try reader.readVarint()
      let record = try reader.readLengthPrefixedBytes()
      do throws(ProtobufError) {
        try insert(user: record, passwordRevision: passwordRevision)
      } catch {
        throw .inconsistentRecord(offset: reader.offset - record.count)
      }
    }
    for _ in 0..<(try reader.readCount(itemBytesMin: 1)) {
      let record = try reader.readLengthPrefixedBytes()
      do throws(ProtobufError) {
        try insert(role: record)
      } catch {
        throw .inconsistentRecord(offset: reader.offset - record.count)
      }
    }
  }
}

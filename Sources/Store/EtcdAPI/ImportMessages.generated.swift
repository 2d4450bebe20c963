// Written by schema/generate.py from schema/etcd.txt. Do not edit.

public import Base
public import Protobuf

/// keelsonpb.ImportRequest
public struct ImportRequest: ProtobufMessage {
  public var changesBefore: Int64
  public var events: [Event]
  public var copiedRevision: Int64
  public var leases: [LeaseTimeToLiveResponse]
  public var isLast: Bool

  public init() {
    changesBefore = 0
    events = []
    copiedRevision = 0
    leases = []
    isLast = false
  }

  public init(
    changesBefore: Int64 = 0,
    events: [Event] = [],
    copiedRevision: Int64 = 0,
    leases: [LeaseTimeToLiveResponse] = [],
    isLast: Bool = false
  ) {
    self.changesBefore = changesBefore
    self.events = events
    self.copiedRevision = copiedRevision
    self.leases = leases
    self.isLast = isLast
  }

  public mutating func merge(
    from reader: inout ProtobufReader
  ) throws(ProtobufError) {
    while let field = try reader.nextField() {
      switch field.number {
      case 1: changesBefore = try reader.readInt64(field)
      case 2: events.append(try reader.readMessage(field))
      case 3: copiedRevision = try reader.readInt64(field)
      case 4: leases.append(try reader.readMessage(field))
      case 5: isLast = try reader.readBool(field)
      default: try reader.skip(field)
      }
    }
  }

  public var encodedLength: Int {
    var length = 0
    if changesBefore != 0 { length += 1 + varintLength(UInt64(bitPattern: changesBefore)) }
    for value in events { length += 1 + prefixedLength(value.encodedLength) }
    if copiedRevision != 0 { length += 1 + varintLength(UInt64(bitPattern: copiedRevision)) }
    for value in leases { length += 1 + prefixedLength(value.encodedLength) }
    if isLast { length += 2 }
    return length
  }

  public func encode(into buffer: inout ByteBuffer) {
    if changesBefore != 0 { buffer.write(varint: UInt64(bitPattern: changesBefore), field: 1) }
    for value in events { buffer.write(message: value, field: 2) }
    if copiedRevision != 0 { buffer.write(varint: UInt64(bitPattern: copiedRevision), field: 3) }
    for value in leases { buffer.write(message: value, field: 4) }
    if isLast { buffer.write(varint: 1, field: 5) }
  }
}

/// keelsonpb.ImportResponse
public struct ImportResponse: ProtobufMessage {
  public var header: ResponseHeader?
  public var changes: Int64

  public init() {
    header = nil
    changes = 0
  }

  public init(header: ResponseHeader? = nil, changes: Int64 = 0) {
    self.header = header
    self.changes = changes
  }

  public mutating func merge(
    from reader: inout ProtobufReader
  ) throws(ProtobufError) {
    while let field = try reader.nextField() {
      switch field.number {
      case 1: try reader.readMessage(field, into: &header)
      case 2: changes = try reader.readInt64(field)
      default: try reader.skip(field)
      }
    }
  }

  public var encodedLength: Int {
    var length = 0
    if let header { length += 1 + prefixedLength(header.encodedLength) }
    if changes != 0 { length += 1 + varintLength(UInt64(bitPattern: changes)) }
    return length
  }

  public func encode(into buffer: inout ByteBuffer) {
    if let header { buffer.write(message: header, field: 1) }
    if changes != 0 { buffer.write(varint: UInt64(bitPattern: changes), field: 2) }
  }
}

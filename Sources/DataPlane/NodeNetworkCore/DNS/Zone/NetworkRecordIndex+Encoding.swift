public import Base
import NetworkModel
import Objects

/// The format of the DNS server's disk cache: a header line that names the format, the
/// length-prefixed store keys and values, and a CRC-32C of both.
extension NetworkRecordIndex {
  private static let format = Bytes("keelson names 1\n")

  public func encoded() -> Bytes {
    var buffer = ByteBuffer()
    buffer.write(Self.format)
    let pairs = records.compactMap { record in record.value.map { (record.key.bytes, $0) } }
    for (key, value) in pairs.sorted(by: <) {
      buffer.write(prefixed: key)
      buffer.write(prefixed: value)
    }
    buffer.write(littleEndian: CRC32C.checksum(buffer.bytes))
    return buffer.take()
  }

  /// Returns nil if the data is corrupt or has another format.
  public init?(decoding bytes: Bytes) {
    guard bytes.hasPrefix(Self.format), bytes.count >= Self.format.count + 4 else { return nil }
    let body = bytes.prefix(bytes.count - 4)
    var reader = ByteReader(body.dropFirst(Self.format.count))
    var trailer = ByteReader(bytes.dropFirst(body.count))
    self.init()
    do {
      let checksum = try trailer.readInteger(littleEndian: UInt32.self)
      guard checksum == CRC32C.checksum(body) else { return nil }
      while !reader.isAtEnd {
        guard let key = NetworkRecordKey(try reader.readLengthPrefixed()) else { return nil }
        apply([try NetworkChange(key: key, value: reader.readLengthPrefixed())])
      }
    } catch {
      return nil
    }
  }
}

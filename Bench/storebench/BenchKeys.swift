import Base

/// Generates keys and values, and tracks the acknowledged writes. Each client writes its own keys,
/// so the expected result of every read is known.
final class BenchKeys {
  let keysPerClient: Int
  let valueBytes: Int
  /// The stamp of each key's last acknowledged value, or 0 if it was never written.
  private var stamps: [UInt64]
  /// The written keys of each client.
  private(set) var written: [[Int]]
  private let pool: Bytes
  private var random = PRNG(seed: 0x5EED)
  private var nextStamp: UInt64 = 1

  private static let stampBytes = 16
  /// The stamp after a write with an unknown outcome, when the key may have any value.
  private static let unknown = UInt64.max

  init(clients: Int, valueBytes: Int) {
    precondition(valueBytes >= Self.stampBytes, "a value begins with its stamp")
    keysPerClient = min(9999, 100_000 / clients)
    self.valueBytes = valueBytes
    stamps = Array(repeating: 0, count: clients * keysPerClient)
    written = Array(repeating: [], count: clients)
    var filler = ByteBuffer(capacity: valueBytes + 65_536)
    for _ in 0..<(valueBytes + 65_536) { filler.write(UInt8(0x20 + random.randomBelow(0x5F))) }
    pool = filler.take()
  }

  func anyKey(of client: Int) -> Int {
    client * keysPerClient + random.randomBelow(keysPerClient)
  }

  func anyWritten(of client: Int) -> Int? {
    written[client].isEmpty ? nil : written[client][random.randomBelow(written[client].count)]
  }

  /// Formats a key as eight decimal digits.
  func text(_ key: Int) -> Bytes {
    var digits = [UInt8](repeating: UInt8(ascii: "0"), count: 8)
    var rest = key
    for position in digits.indices.reversed() {
      digits[position] += UInt8(rest % 10)
      rest /= 10
    }
    return Bytes(digits)
  }

  func newStamp() -> UInt64 {
    nextStamp += 1
    return nextStamp
  }

  /// Returns the stamp in hexadecimal, followed by filler that depends on the stamp.
  func value(_ stamp: UInt64) -> Bytes {
    let digits = Array("0123456789abcdef".utf8)
    var value = ByteBuffer(capacity: valueBytes)
    for position in 0..<Self.stampBytes {
      value.write(digits[Int(stamp >> UInt64(60 - 4 * position) & 15)])
    }
    let start = Int(stamp &* 0x9E37_79B9 % 65_536)
    value.write(pool[start..<start + valueBytes - Self.stampBytes])
    return value.take()
  }

  func acknowledged(_ key: Int, _ stamp: UInt64) {
    if stamps[key] == 0 { written[key / keysPerClient].append(key) }
    stamps[key] = stamp
  }

  func failed(_ key: Int) {
    if stamps[key] != 0 { stamps[key] = Self.unknown }
  }

  /// Returns the expected value of a key, or nil if any value is valid.
  func expected(_ key: Int) -> Bytes? {
    stamps[key] == Self.unknown ? nil : value(stamps[key])
  }
}

/// Writes bits, least significant bit of each byte first (RFC 1951 §3.1.1).
struct DeflateBitWriter {
  private(set) var bytes: [UInt8] = []
  private var pending = 0
  private var pendingCount = 0

  mutating func write(_ value: Int, bits: Int) {
    pending |= value &<< pendingCount
    pendingCount += bits
    while pendingCount >= 8 {
      bytes.append(UInt8(truncatingIfNeeded: pending))
      pending >>= 8
      pendingCount -= 8
    }
  }

  mutating func padToByte() { write(0, bits: -pendingCount & 7) }

  mutating func write(bytes more: ArraySlice<UInt8>) {
    padToByte()
    bytes += more
  }
}

public import Base

/// Converts a container log in the CRI format to the output that a client requested. The input may
/// be divided anywhere.
public struct CRILogDecoder: Sendable {
  private let since: WallTime?
  private let timestamps: Bool
  private var bytesLeft: Int?
  /// An incomplete line.
  private var pending: [UInt8] = []
  /// Whether the previous part ended its line.
  private var isLineStart = true

  /// Keelson never writes a longer line, because it splits output into parts of at most 16 KiB.
  private static let lineBytesMax = 64 << 10

  public init(_ options: ContainerLogOptions) {
    since = options.since
    timestamps = options.timestamps
    bytesLeft = options.limitBytes
  }

  public var isDone: Bool { bytesLeft == 0 }

  /// Appends bytes from the file, and writes the text of every complete line to `output`.
  public mutating func append(_ bytes: Bytes, into output: inout ByteBuffer) {
    var start = 0
    for offset in 0..<bytes.count where bytes[offset] == UInt8(ascii: "\n") {
      if isDone { return }
      let line = bytes[start..<offset]
      start = offset + 1
      if pending.isEmpty {
        decodeLine(line, into: &output)
      } else {
        pending.append(contentsOf: line.array)
        let joined = Bytes(pending)
        pending.removeAll(keepingCapacity: true)
        decodeLine(joined, into: &output)
      }
    }
    if start < bytes.count, pending.count < Self.lineBytesMax {
      pending.append(contentsOf: bytes[start..<bytes.count].array)
    }
  }

  /// Decodes `<time> <stream> <F or P> <text>`. As in the kubelet, other lines are skipped.
  private mutating func decodeLine(_ line: Bytes, into output: inout ByteBuffer) {
    guard let first = line.firstOffset(where: { $0 == UInt8(ascii: " ") }),
      let second = line.firstOffset(from: first + 1, where: { $0 == UInt8(ascii: " ") }),
      second + 2 <= line.count
    else { return }
    let isFullLine = line[second + 1] == UInt8(ascii: "F")
    let time = line[0..<first]
    defer { isLineStart = isFullLine }
    if let since {
      guard let written = WallTime(rfc3339: time.text), written >= since else { return }
    }
    if timestamps && isLineStart {
      writeWithinLimit(time, into: &output)
      writeWithinLimit(" ", into: &output)
    }
    let text = min(second + 3, line.count)
    writeWithinLimit(line[text..<line.count], into: &output)
    if isFullLine { writeWithinLimit("\n", into: &output) }
  }

  private mutating func writeWithinLimit(_ bytes: Bytes, into output: inout ByteBuffer) {
    guard let left = bytesLeft else { return output.write(bytes) }
    let allowed = bytes.prefix(min(left, bytes.count))
    output.write(allowed)
    bytesLeft = left - allowed.count
  }

}

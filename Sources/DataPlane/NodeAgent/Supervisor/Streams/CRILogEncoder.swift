public import Base

/// Encodes a process's output as lines in the CRI log format: `<RFC 3339 time> stdout F <text>`. A
/// line that exceeds the limit is split into parts with the tag `P`.
public struct CRILogEncoder: Sendable {
  /// The same limit as in the kubelet's container runtimes.
  public static let partBytesMax = 16 << 10

  private var pending: [UInt8] = []
  private let stream: Stream

  public enum Stream: String, CaseIterable, Sendable {
    case output = "stdout"
    case errors = "stderr"
  }

  public init(_ stream: Stream) {
    self.stream = stream
  }

  /// Appends bytes, and writes every complete line and every full part to `output`.
  public mutating func append(_ bytes: Bytes, time: WallTime, into output: inout ByteBuffer) {
    var start = 0
    for offset in 0..<bytes.count {
      if bytes[offset] == UInt8(ascii: "\n") {
        pending.append(contentsOf: bytes[start..<offset].array)
        flush(tag: "F", time: time, into: &output)
        start = offset + 1
      } else if pending.count + offset - start + 1 == Self.partBytesMax {
        pending.append(contentsOf: bytes[start..<offset + 1].array)
        flush(tag: "P", time: time, into: &output)
        start = offset + 1
      }
    }
    pending.append(contentsOf: bytes[start..<bytes.count].array)
  }

  /// Writes the remaining partial line at the end of the stream. It gets the tag `P`, so that a
  /// reader does not add a newline that the process did not write.
  public mutating func finish(time: WallTime, into output: inout ByteBuffer) {
    if !pending.isEmpty { flush(tag: "P", time: time, into: &output) }
  }

  private mutating func flush(tag: String, time: WallTime, into output: inout ByteBuffer) {
    output.write("\(time.rfc3339Nano) \(stream.rawValue) \(tag) ")
    output.write(pending)
    output.write(UInt8(ascii: "\n"))
    pending.removeAll(keepingCapacity: true)
  }
}

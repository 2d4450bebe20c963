import JSON
import Objects

/// Tells how much one attempt of a container has used, as its control group says at its end.
public struct AttemptUsage: Hashable, Sendable {
  let cpuMicroseconds: Int64
  /// This includes cached files. It is 0 where the kernel keeps no peak.
  let peakMemoryBytes: Int64

  public init(cpuMicroseconds: Int64, peakMemoryBytes: Int64) {
    self.cpuMicroseconds = cpuMicroseconds
    self.peakMemoryBytes = peakMemoryBytes
  }

  /// Returns the mean of CPU with the peak of memory. A run counts as a second at least, since the
  /// runtime's own start would make a very short one look busy.
  func usage(overMilliseconds length: Int64) -> Usage {
    let nanocores = Int128(cpuMicroseconds) * 1_000_000 / Int128(max(length, 1000))
    return Usage(cpuNanocores: Int64(clamping: nanocores), memoryBytes: peakMemoryBytes)
  }

  var json: JSONValue {
    ["cpuMicroseconds": .number(cpuMicroseconds), "peakMemoryBytes": .number(peakMemoryBytes)]
  }

  init(_ reader: StateFileReader) throws(PodFileError) {
    cpuMicroseconds = try reader["cpuMicroseconds"].integer(in: 0...Int64.max)
    peakMemoryBytes = try reader["peakMemoryBytes"].integer(in: 0...Int64.max)
  }
}

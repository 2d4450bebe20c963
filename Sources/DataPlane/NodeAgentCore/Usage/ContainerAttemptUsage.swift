import JSON
import Objects

/// The total resource usage of one container attempt, read from its cgroup when it exits.
public struct ContainerAttemptUsage: Hashable, Sendable {
  let cpuMicroseconds: Int64
  /// The peak includes the page cache. It is 0 if the kernel does not track a peak.
  let peakMemoryBytes: Int64

  public init(cpuMicroseconds: Int64, peakMemoryBytes: Int64) {
    self.cpuMicroseconds = cpuMicroseconds
    self.peakMemoryBytes = peakMemoryBytes
  }

  /// The run time counts as at least one second, because the OCI runtime's own startup would
  /// inflate the mean CPU usage of a short-lived container.
  func meanCPUAndPeakMemory(overMilliseconds length: Int64) -> ResourceUsage {
    let nanocores = Int128(cpuMicroseconds) * 1_000_000 / Int128(max(length, 1000))
    return ResourceUsage(cpuNanocores: Int64(clamping: nanocores), memoryBytes: peakMemoryBytes)
  }

  var json: JSONValue {
    ["cpuMicroseconds": .number(cpuMicroseconds), "peakMemoryBytes": .number(peakMemoryBytes)]
  }

  init(_ reader: StateFileReader) throws(PodFileError) {
    cpuMicroseconds = try reader["cpuMicroseconds"].integer(in: 0...Int64.max)
    peakMemoryBytes = try reader["peakMemoryBytes"].integer(in: 0...Int64.max)
  }
}

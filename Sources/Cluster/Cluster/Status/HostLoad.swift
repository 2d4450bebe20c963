import Base
import Linux

/// The CPU load of this host, which the health checks use to extend their timeouts.
enum HostLoad {
  /// The timeout multiplier: 1 for up to two runnable threads per CPU, and at most 4.
  static var slowdown: Int {
    // The format is "0.52 0.58 0.59 2/467 1234". Also use the current number of runnable threads,
    // because the load average reacts slowly.
    let fields = ((try? Files.read("/proc/loadavg").text) ?? "").split(byte: " ")
    let runnable = [fields.first, fields.dropFirst(3).first].compactMap {
      $0.flatMap { Int($0.prefix(while: \.isNumber)) }
    }
    let threshold = 2 * max(1, Machine.processorCount)
    return min(4, max(1, ((runnable.max() ?? 0) + threshold - 1) / threshold))
  }
}

import Base
import Linux

/// The CPU load of this host, by which the health checks extend their timeouts.
enum HostLoad {
  /// 1 up to two runnable threads for each CPU, and at most 4.
  static var slowdown: Int {
    // The format is "0.52 0.58 0.59 2/467 1234". The average alone would lag behind.
    let fields = ((try? Files.read("/proc/loadavg").text) ?? "").split(byte: " ")
    let runnable = [fields.first, fields.dropFirst(3).first].compactMap {
      $0.flatMap { Int($0.prefix(while: \.isNumber)) }
    }
    let threshold = 2 * max(1, Machine.processorCount)
    return min(4, max(1, ((runnable.max() ?? 0) + threshold - 1) / threshold))
  }
}

import Base
import Linux

/// Reads and sets `oom_score_adj`, which orders processes for the kernel's OOM killer.
public enum OOMScore {
  /// The score of the kubelet and containerd. It is below that of any pod.
  private static let daemon = -999

  /// Protects the calling process and its children, unless it runs in a pod.
  public static func protectCurrentProcess() {
    if Files.readKernelFile("/proc/self/cgroup").contains(bytes: ":\(ParentCgroup.path)/") {
      return
    }
    // A missing or read-only /proc must not keep a daemon from starting.
    try? set(daemon, of: Machine.processID)
  }

  /// The score of a process, or 0 if it has exited.
  static func read(of pid: Int32) -> Int {
    Int(Files.readKernelFile("/proc/\(pid)/oom_score_adj").prefix { $0 != "\n" }) ?? 0
  }

  /// Without CAP_SYS_RESOURCE, lowering the score has no effect.
  static func set(_ score: Int, of pid: Int32) throws(Errno) {
    try ignoringErrno(.accessDenied) { () throws(Errno) in
      try Files.open("/proc/\(pid)/oom_score_adj", .write).write(Bytes(String(score)))
    }
  }

  /// Starts a process that has this score instead of inheriting the caller's.
  static func spawn(_ specification: ProcessSpecification, score: Int) throws(Errno) -> Process {
    let gated = try PausedChildProcess(specification)
    try set(score, of: gated.pid)
    return try gated.resume()
  }
}

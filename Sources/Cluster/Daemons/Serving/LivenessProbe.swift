public import EventLoop
public import Linux

/// The liveness probe of the cluster supervisor: a signal that the main event loop must read.
///
/// The supervisor sees in /proc whether the signal is still pending. The probe therefore needs no
/// port, certificate or disk, and depends on no other process.
public enum LivenessProbe {
  /// SIGURG. A process that does not handle this signal ignores it.
  public static let signal = Signal(number: 23)
}

extension EventLoop {
  /// Makes this loop respond to liveness probes. Call it before any other thread starts, because
  /// such a thread would discard the signal.
  public func respondToLivenessProbes() throws(Errno) {
    _ = try SignalSource([LivenessProbe.signal], loop: self) { _ in }
  }
}

import Base
import Linux
import NodeAgentCore

/// Signals containers whose mounted files have changed. Every call blocks.
///
/// The volume versions that a container has been notified of are recorded after the signal, in
/// `volumes/.signalled-<container>`. So a crash may repeat a signal, but never loses one.
struct VolumeChangeSignaller {
  let pod: PodDirectory

  /// Call it after the volumes are written. Returns nil if no signal was needed.
  func signalIfVolumesChanged(_ request: VolumeChangeSignal) throws(HostOperationError)
    -> VolumeChangeSignal.DeliveryResult?
  {
    let advice = "correct the annotation \(VolumeChangeSignal.annotation)"
    guard let signal = Signal(stopSignal: request.signal) else {
      return .failed(request, cause: "unknown signal; \(advice)")
    }
    guard !request.volumes.isEmpty else {
      return .failed(
        request,
        cause: "the container must mount a ConfigMap or Secret without using subPath; \(advice)"
      )
    }
    let recordPath = "\(pod.path)/volumes/.signalled-\(request.container)"
    let recorded = try SmallStateFile.read(at: recordPath)
    let current = try readVolumeVersions(of: request.volumes)
    if recorded == current { return nil }
    let isSent = recorded == nil ? false : try send(signal, to: request.container)
    try SmallStateFile.write(current, at: recordPath)
    return isSent ? .sent(request) : nil
  }

  private func readVolumeVersions(of volumes: [String]) throws(HostOperationError) -> Bytes {
    try mapErrnoToHostFailure(to: "read the volumes of \(pod.path)") { () throws(Errno) in
      var text = ""
      for name in volumes {
        text += try ProjectedDirectory.currentVersion(at: "\(pod.path)/volumes/\(name)")
      }
      return Bytes(text)
    }
  }

  /// Returns false if the container's program has not started, and so will read the new files.
  private func send(_ signal: Signal, to container: String) throws(HostOperationError) -> Bool {
    let process: ProcessIdentity?
    do throws(PodDirectoryError) {
      process = try pod.readObservedState()?[container]?.running?.process
    } catch {
      throw HostOperationError(error.message)
    }
    return try mapErrnoToHostFailure(to: "signal container \(container)") { () throws(Errno) in
      guard let process, try process.hasCalledExec() else { return false }
      try process.signal(signal, boot: try HostBootIdentity.bootID())
      return true
    }
  }
}

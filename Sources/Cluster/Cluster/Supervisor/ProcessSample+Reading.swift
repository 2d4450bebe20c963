import Base
import ClusterCore
import Daemons
import Linux

extension ProcessSample {
  init(of process: ProcessStatus) throws(Errno) {
    let status = try Files.read("/proc/\(process.pid)/status")
    func hasProbeSignal(in field: String) -> Bool {
      let bits = status.value(after: field + ":\t").flatMap { UInt64($0, radix: 16) } ?? 0
      return bits >> UInt64(LivenessProbe.signal.number - 1) & 1 == 1
    }
    var probe: LivenessProbeState = hasProbeSignal(in: "ShdPnd") ? .pending : .idle
    if !hasProbeSignal(in: "SigBlk") { probe = .unsupported }
    // The other threads matter only if the main thread does not respond.
    let states = probe == .pending ? try process.threadStates() : [process.state]
    let isBusy = states.contains { "RDt".contains($0) }
    self.init(
      probe: probe, activity: process.state == "T" ? .stopped : isBusy ? .busy : .sleeping,
      cpuTime: process.cpuTime)
  }
}

extension ProcessStatus {
  func threadStates() throws(Errno) -> [Character] {
    try Files.list("/proc/\(pid)/task").compactMap { thread in
      // The thread may have exited since it was listed.
      let line = try? Files.read("/proc/\(pid)/task/\(thread)/stat").text
      return line.flatMap(ProcessStatus.parse)?.state
    }
  }
}

extension Bytes {
  /// Returns the rest of the first line that starts with `prefix`.
  func value(after prefix: String) -> String? {
    text.split(byte: "\n").compactMap { $0.removingPrefix(prefix) }.first.map { String($0) }
  }
}

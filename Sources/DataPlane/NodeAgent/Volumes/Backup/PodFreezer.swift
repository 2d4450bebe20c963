import Base
import Linux
import NodeAgentCore

/// The cgroup freezer of one pod. Every call blocks.
struct PodFreezer: Hashable {
  private let uid: String
  private let directory: String
  private let isVersion1: Bool

  /// The longest time for which a pod stays frozen.
  static let durationMax = Duration.seconds(600)
  private static let freezeTimeout = Duration.seconds(10)
  /// When each pod was last thawed. A pod that is frozen now has the latest possible time.
  private static let thawTimes = Guarded<[String: Instant]>([:])
  /// A shell script that thaws the pods when its stdin is closed, which also happens if the node
  /// agent is killed. Its arguments are pairs of a cgroup file and the value to write.
  private static let thawScript =
    "timeout \(durationMax.components.seconds + 30) cat; "
    + #"while [ $# -gt 0 ]; do echo "$2" > "$1"; shift 2; done"#

  /// Returns nil if the pod has no cgroup, and therefore no process.
  init?(_ pod: PodDirectory) throws(HostOperationError) {
    let directories = try ContainerCgroups(pod).pod.directories.filter(Files.exists)
    if directories.isEmpty { return nil }
    let version1 = directories.first { Files.exists($0 + "/freezer.state") }
    guard
      let directory = version1 ?? directories.first(where: { Files.exists($0 + "/cgroup.freeze") })
    else {
      throw HostOperationError(
        "cannot freeze the pod with UID \(pod.uid): the node has no cgroup freezer")
    }
    (uid, self.directory, isVersion1) = (pod.uid, directory, version1 != nil)
  }

  private var file: String { directory + (isVersion1 ? "/freezer.state" : "/cgroup.freeze") }
  private var thawedValue: String { isVersion1 ? "THAWED" : "0" }

  /// Whether no process of the pod can run.
  var isStopped: Bool {
    let isFrozen =
      isVersion1
      ? Files.readKernelFile(file).hasPrefix(bytes: "FROZEN")
      : Files.readKernelFile(directory + "/cgroup.events").contains(bytes: "frozen 1")
    return isFrozen || !Files.exists(directory)
  }

  /// Whether the pod was frozen at any time in the last `duration`.
  static func wasFrozen(_ uid: String, within duration: Duration) -> Bool {
    thawTimes.withLock { $0[uid] }.map { $0 + duration >= Machine.now() } ?? false
  }

  static func withFrozenPods(
    _ pods: Set<PodFreezer>, _ body: () throws(HostOperationError) -> Void
  ) throws(HostOperationError) {
    if pods.isEmpty { return try body() }
    let (script, input) = try mapErrnoToHostFailure(to: "start the process that thaws the pods") {
      () throws(Errno) in try startThawScript(for: pods)
    }
    thawTimes.withLock { times in
      times = times.filter { $0.value + .seconds(3600) >= Machine.now() }
      for pod in pods { times[pod.uid] = Instant(nanoseconds: .max) }
    }
    let result = Result { () throws(HostOperationError) in
      try mapErrnoToHostFailure(to: "freeze the pods that use the volume") { () throws(Errno) in
        try freeze(pods)
      }
      try body()
    }
    let thawing = pods.map { pod in Result { () throws(HostOperationError) in try pod.thaw() } }
    thawTimes.withLock { for pod in pods { $0[pod.uid] = Machine.now() } }
    try mapErrnoToHostFailure(to: "stop the process that thaws the pods") { () throws(Errno) in
      try FileDescriptor(owning: input).close()
      _ = try script.wait()
    }
    for outcome in thawing + [result] { try outcome.get() }
  }

  func thaw() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "thaw the pod with UID \(uid)") { () throws(Errno) in
      try writeFreezerState(thawedValue)
    }
  }

  /// Returns the process and the descriptor that writes to its input.
  private static func startThawScript(for pods: Set<PodFreezer>) throws(Errno) -> (Process, Int32) {
    let pipe = try Pipe()
    var script = ProcessSpecification(
      "/bin/sh", ["-c", thawScript, "thaw"] + pods.flatMap { [$0.file, $0.thawedValue] })
    script.descriptors = [pipe.reader.rawValue, nil, nil]
    script.environment = ["PATH=" + SubprocessResult.searchPath]
    script.newSession = true
    let process = try Process.spawn(script)
    return (process, pipe.takeWriter().releaseDescriptor())
  }

  private static func freeze(_ pods: Set<PodFreezer>) throws(Errno) {
    var timer = try Epoll()
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    // Wait for the exec probes that were already requested to start; no new ones are requested now.
    // A probe that entered a frozen cgroup would block the probes of all other pods.
    try timer.wait(milliseconds: 250, into: &events)
    let deadline = Machine.now() + freezeTimeout
    while case let running = pods.filter({ !$0.isStopped }), !running.isEmpty {
      guard Machine.now() < deadline else { throw .timedOut }
      // cgroup v1 can miss a process that is forking, so the request is repeated.
      for pod in running { try pod.writeFreezerState(pod.isVersion1 ? "FROZEN" : "1") }
      try timer.wait(milliseconds: 5, into: &events)
    }
  }

  private func writeFreezerState(_ value: String) throws(Errno) {
    do throws(Errno) {
      try Files.open(file, .write).write(Bytes(value))
    } catch {
      // The pod may have been removed.
      if Files.exists(file) { throw error }
    }
  }
}

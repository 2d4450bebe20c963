import Base
import Linux
import NodeAgentCore

/// The supervisor's files for a container's current attempt, in `<pod>/run/<container>`.
///
/// The directory is created first and removed last, so its presence shows a later supervisor that
/// there is something to adopt or clean up. Nothing in it is synced, because it describes
/// processes, which a power failure also terminates.
struct ContainerAttemptDirectory {
  let pod: PodDirectory
  let container: String

  static func listDirectories(in pod: PodDirectory) throws(Errno) -> [ContainerAttemptDirectory] {
    guard Files.exists(pod.attemptsPath) else { return [] }
    return try Files.list(pod.attemptsPath).map {
      ContainerAttemptDirectory(pod: pod, container: $0)
    }
  }

  var path: String { "\(pod.attemptsPath)/\(container)" }
  var exists: Bool { Files.exists(path) }
  /// runc's state directory. A host process has none.
  var runcRoot: String { path + "/runc" }
  var terminationLog: String { path + "/termination-log" }
  /// The process that keeps the container's stdin or terminal open while the pod has no supervisor.
  var stdinHolder: PauseProcess { PauseProcess(file: path + "/keeper") }

  /// The container's ID and the program of its OCI runtime. It is nil for a host process. Stored
  /// format: a container without this file uses runc.
  var runtime: (id: String, program: String)? {
    Files.readKernelFile(path + "/runtime").split(atFirst: " ").map {
      (String($0.before), String($0.after))
    }
  }

  /// Whether the container runs with runc or crun, which isolate it only with features of the host
  /// kernel. A process that joins its namespaces directly would bypass any other runtime's sandbox.
  var allowsDirectEntry: Bool {
    [RuntimeHandlers.runc, RuntimeHandlers.crun].contains(runtime?.program ?? RuntimeHandlers.runc)
  }

  func writeRuntimeInfo(id: String, program: String) throws(Errno) {
    try Files.replaceUnsynced(path + "/runtime", with: Bytes("\(id) \(program)"))
  }

  func fifoPath(_ stream: CRILogEncoder.Stream) -> String { "\(path)/\(stream.rawValue)" }

  /// The file with the exit status. It is outside this directory, which is removed before the
  /// supervisor saves the observed state.
  private var exitRecordPath: String { "\(pod.path)/exits/\(container)" }

  func write(_ record: ExitRecord) throws(Errno) {
    try Files.makeDirectories(Files.directory(of: exitRecordPath))
    try Files.replaceUnsynced(exitRecordPath, with: record.encoded)
  }

  func recordedExit(of process: ProcessIdentity) -> ProcessExitStatus? {
    lastExitRecord.flatMap { $0.process == process ? $0.status : nil }
  }

  var lastExitRecord: ExitRecord? {
    // The file is missing if nothing has exited since the host started.
    try? ExitRecord(decoding: Files.read(exitRecordPath))
  }
}

extension Files {
  /// Replaces a file atomically, without syncing it. After a power failure, the file may be empty.
  static func replaceUnsynced(_ path: String, with bytes: Bytes) throws(Errno) {
    let temporaryPath = "\(path).\(Machine.processID)"
    try open(temporaryPath, [.write, .create, .truncate]).write(bytes)
    try rename(temporaryPath, to: path)
  }
}

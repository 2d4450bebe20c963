import Base
import Linux
import NodeAgentCore

/// The supervisor's own files for a container's present attempt, in `<pod>/run/<container>`.
///
/// The folder is made before anything else of an attempt and removed after everything else, so its
/// presence tells a later supervisor that there is something to adopt or to sweep. Nothing in it is
/// synced: it describes processes, which a loss of power ends as well.
struct AttemptDirectory {
  let pod: PodDirectory
  let container: String

  /// Every such folder of a pod.
  static func all(in pod: PodDirectory) throws(Errno) -> [AttemptDirectory] {
    guard Files.exists(pod.attemptsPath) else { return [] }
    return try Files.list(pod.attemptsPath).map { AttemptDirectory(pod: pod, container: $0) }
  }

  var path: String { "\(pod.attemptsPath)/\(container)" }
  var exists: Bool { Files.exists(path) }
  /// The folder of runc's state; a process of the host has none.
  var runcRoot: String { path + "/runc" }
  var terminationLog: String { path + "/termination-log" }
  /// Holds the container's input or terminal open while the pod has no supervisor.
  var stdinHolder: PauseProcess { PauseProcess(file: path + "/keeper") }

  /// The container's ID and the program of its OCI runtime. It is nil for a host process, and for a
  /// container that an earlier release created, which always uses runc.
  var runtime: (id: String, program: String)? {
    Files.kernelText(path + "/runtime").split(atFirst: " ").map {
      (String($0.before), String($0.after))
    }
  }

  /// Whether the container runs with runc or crun, which isolate it only with features of the host
  /// kernel. A process that joins its namespaces directly would bypass any other runtime's sandbox.
  var allowsDirectEntry: Bool {
    [RuntimeHandlers.runc, RuntimeHandlers.crun].contains(runtime?.program ?? RuntimeHandlers.runc)
  }

  func writeRuntime(id: String, program: String) throws(Errno) {
    try Files.replaceUnsynced(path + "/runtime", with: Bytes("\(id) \(program)"))
  }

  func fifo(_ stream: CRILogEncoder.Stream) -> String { "\(path)/\(stream.rawValue)" }

  /// The note lies outside the folder, because the record is saved only after the sweep.
  private var exitRecordPath: String { "\(pod.path)/exits/\(container)" }

  func write(_ record: ExitRecord) throws(Errno) {
    try Files.makeDirectories(Files.directory(of: exitRecordPath))
    try Files.replaceUnsynced(exitRecordPath, with: record.encoded)
  }

  func recordedExit(of process: ProcessIdentity) -> ProcessExitStatus? {
    lastExitRecord.flatMap { $0.process == process ? $0.status : nil }
  }

  var lastExitRecord: ExitRecord? {
    // There is no note if nothing has exited since the host started.
    try? ExitRecord(decoding: Files.read(exitRecordPath))
  }
}

extension Files {
  /// Replaces a file so that readers see the old contents or the new ones, whoever is killed. After
  /// a loss of power the file may be empty.
  static func replaceUnsynced(_ path: String, with bytes: Bytes) throws(Errno) {
    let temporaryPath = "\(path).\(Machine.processID)"
    try open(temporaryPath, [.write, .create, .truncate]).write(bytes)
    try rename(temporaryPath, to: path)
  }
}

import Linux
import NodeAgentCore

/// The part of a container attempt that depends on the runtime class. Every process that a driver
/// creates is a child of the supervisor. Unless a call throws, its completion is called once,
/// possibly synchronously.
protocol ContainerDriver: AnyObject {
  typealias Completion = (Result<LaunchedProcess, HostOperationError>) -> Void

  /// Creates the main process, paused before it executes its program.
  func createMainProcess(_ stdio: StandardIO, in pod: PodStateSnapshot, then: @escaping Completion)
    throws(HostOperationError)
  /// Lets the main process execute, unless an earlier pod supervisor already did. `hasExecuted` is
  /// true if the process has called exec. `onFailure` reports an error that occurs after this call.
  func unpause(
    runtimeID: String, hasExecuted: Bool, onFailure: @escaping (HostOperationError) -> Void)
    throws(HostOperationError)
  func send(_ signal: PodSupervisorCore.StopSignal, to process: ProcessIdentity) throws(Errno)
  /// Runs an additional command in the container, in its own session.
  func execCommand(_ command: [String], _ stdio: StandardIO, then: @escaping Completion)
    throws(HostOperationError)
  /// The cgroup of the container's processes, which may not exist.
  var cgroup: Cgroup { get }
  /// Cancels a `createMainProcess` or `unpause`, which then creates and reports nothing more.
  func cancelStart() throws(Errno)
}

/// The standard streams of a new process.
enum StandardIO {
  /// Stdin, stdout and stderr, which stay open during the call that gets them; nil for /dev/null.
  case descriptors([SharedDescriptor?])
  /// A new terminal of this size. 0 means that the size is not known yet.
  case terminal(columns: UInt16, rows: UInt16)

  var isTerminal: Bool { if case .terminal = self { true } else { false } }
}

/// A process that a driver has created.
struct LaunchedProcess {
  let pid: Int32
  /// The master side of its terminal, if it has one.
  var terminal: SharedDescriptor?
  var runtimeID = ""
}

/// The state of the pod at the time when a container is created.
struct PodStateSnapshot {
  let desiredState: DesiredPodState
  let observedState: ObservedPodState
}

/// A reference-counted file descriptor that can be stored in arrays and closures.
final class SharedDescriptor {
  let file: FileDescriptor

  init(_ file: consuming FileDescriptor) {
    self.file = file
  }

  /// Creates a pipe that a container's user may reopen as `/dev/stdin` or `/dev/stdout`.
  static func makePipe() throws(Errno) -> (reader: SharedDescriptor, writer: SharedDescriptor) {
    let pipe = try Pipe()
    try Files.setMode(pipe.reader.procPath, 0o666)
    return (SharedDescriptor(try pipe.reader.duplicate()), SharedDescriptor(pipe.takeWriter()))
  }
}

import Linux
import NodeAgentCore

/// The part of one attempt that differs between the runtime classes. Every process that a driver
/// makes is the supervisor's child. A completion runs once, maybe within the call, unless the call
/// throws.
protocol ContainerDriver: AnyObject {
  typealias Completion = (Result<LaunchedProcess, HostFailure>) -> Void

  /// Makes the first process and holds it before its program.
  func create(_ stdio: StandardIO, in pod: PodStateSnapshot, then: @escaping Completion)
    throws(HostFailure)
  /// Starts the first process, unless an earlier pod supervisor already did. `hasExecuted` is true
  /// if the process has called exec. `onFailure` reports an error that occurs after this call.
  func unpause(
    runtimeID: String, hasExecuted: Bool, onFailure: @escaping (HostFailure) -> Void
  ) throws(HostFailure)
  func send(_ signal: PodSupervision.StopSignal, to process: ProcessIdentity) throws(Errno)
  /// Runs a command beside the first process, in a session of its own.
  func run(_ command: [String], _ stdio: StandardIO, then: @escaping Completion) throws(HostFailure)
  /// Whether the kernel has killed one of its processes for want of memory.
  var wasOutOfMemory: Bool { get }
  /// Tells how much its processes have used. It is nil where they have no control group.
  var resourceUsage: AttemptUsage? { get }
  /// Gives up a `create` or an `unpause` that is under way; nothing more is made or told of it.
  func cancel() throws(Errno)
}

/// The standard streams of a new process.
enum StandardIO {
  /// Input, output and errors, open during the call that takes them; nil stands for /dev/null.
  case descriptors([SharedDescriptor?])
  /// A new terminal of this size; 0 stands for a size that is not known yet.
  case terminal(columns: UInt16, rows: UInt16)

  var isTerminal: Bool { if case .terminal = self { true } else { false } }
}

/// A process that a driver has made.
struct LaunchedProcess {
  let pid: Int32
  /// The master of its terminal, where it has one.
  var terminal: SharedDescriptor?
  var runtimeID = ""
}

/// The pod as a new container finds it.
struct PodStateSnapshot {
  let desiredState: DesiredPodState
  let observedState: ObservedPodState
}

/// A descriptor that can be put in arrays and closures; it is closed with its last reference.
final class SharedDescriptor {
  let file: FileDescriptor

  init(_ file: consuming FileDescriptor) {
    self.file = file
  }

  /// A pipe that a container's user may open anew, as `/dev/stdin` or `/dev/stdout`.
  static func pipe() throws(Errno) -> (reader: SharedDescriptor, writer: SharedDescriptor) {
    let pipe = try Pipe()
    try Files.setMode(pipe.reader.procPath, 0o666)
    return (SharedDescriptor(try pipe.reader.duplicate()), SharedDescriptor(pipe.takeWriter()))
  }
}

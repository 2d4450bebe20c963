import Base
internal import CLinux

/// How a process ended.
public enum ProcessExit: Hashable, Sendable {
  /// The code is in the range 0...255.
  case exited(code: Int32)
  case killed(Signal)

  init(status: Int32) {
    self =
      clinux_exited(status) == 1
      ? .exited(code: clinux_exit_code(status))
      : .killed(Signal(number: max(1, clinux_term_signal(status))))
  }

  /// The exit code as shells and container runtimes report it: the code, or 128 plus the signal.
  public var shellCode: Int32 {
    switch self {
    case .exited(let code): code
    case .killed(let signal): 128 + signal.number
    }
  }
}

/// The program, arguments and settings of a process to start.
public struct ProcessSpecification: Sendable {
  /// The path of the executable. Use `Process.findExecutable` to resolve a command name.
  public var path: String
  /// argv, its first element included.
  public var arguments: [String]
  /// The variables as `NAME=value`. Nil inherits the parent's environment.
  public var environment: [String]?
  /// The working directory; nil keeps the parent's.
  public var directory: String?
  /// The descriptors of this process that become the child's 0, 1, 2, ...; nil is /dev/null. At
  /// most 64. All other descriptors are closed in the child.
  public var descriptors: [Int32?] = [nil, nil, nil]
  /// setsid: the child leads a session and a process group of its own.
  public var newSession = false
  /// setpgid: the child leads a process group of its own.
  public var newGroup = false
  /// Whether descriptor 0 becomes the controlling terminal. Requires `newSession`.
  public var setsControllingTerminal = false
  /// Sent to the child when the *thread* that started it ends (prctl PR_SET_PDEATHSIG).
  public var deathSignal: Signal?
  /// `cgroup.procs` files that the child enters before it runs.
  public var cgroupFiles: [String] = []
  public var user: UInt32?
  public var group: UInt32?

  public init(_ path: String, _ arguments: [String] = []) {
    self.path = path
    self.arguments = [path] + arguments
  }
}

extension ProcessSpecification {
  fileprivate func withSpawnArguments(
    _ body: (UnsafePointer<clinux_spawn>) -> Int32
  ) throws(Errno) -> Int32 {
    let texts = arguments + (environment ?? []) + cgroupFiles + [path, directory ?? ""]
    guard !texts.contains(where: { $0.utf8.contains(0) }) else { throw .invalid }
    let argumentTexts = CStringArray(arguments)
    let environmentTexts = environment.map(CStringArray.init)
    let cgroupTexts = CStringArray(cgroupFiles)
    let numbers = descriptors.map { $0 ?? -1 }
    var spawn = unsafe clinux_spawn()
    unsafe spawn.new_session = newSession ? 1 : 0
    unsafe spawn.new_group = newGroup ? 1 : 0
    unsafe spawn.takes_terminal = setsControllingTerminal ? 1 : 0
    unsafe spawn.death_signal = deathSignal?.number ?? 0
    unsafe spawn.uid = user.map { Int64($0) } ?? -1
    unsafe spawn.gid = group.map { Int64($0) } ?? -1
    // Safety: every pointer outlives the call, which copies or execs before it returns.
    let outcome = unsafe path.withCString { path in
      unsafe withOptionalCString(directory) { directory in
        unsafe numbers.withUnsafeBufferPointer { numbers in
          unsafe argumentTexts.withPointers { argumentPointers in
            unsafe cgroupTexts.withPointers { cgroupPointers in
              unsafe spawn.path = path
              unsafe spawn.directory = directory
              unsafe spawn.descriptors = numbers.baseAddress
              unsafe spawn.descriptor_count = Int32(numbers.count)
              unsafe spawn.arguments = UnsafePointer(argumentPointers)
              unsafe spawn.cgroup_files = UnsafeRawPointer(cgroupPointers)
                .assumingMemoryBound(to: UnsafePointer<CChar>?.self)
              guard let environmentTexts else {
                unsafe spawn.environment = clinux_environment()
                return unsafe body(&spawn)
              }
              return unsafe environmentTexts.withPointers { environmentPointers in
                unsafe spawn.environment = UnsafePointer(environmentPointers)
                return unsafe body(&spawn)
              }
            }
          }
        }
      }
    }
    return try checkErrno(outcome)
  }
}

/// A child process that is paused before exec, so that its PID can be persisted first. If this
/// value is destroyed without `resume`, even by a crash of this process, the child exits without
/// running anything. It must still be reaped.
public struct PausedChildProcess: ~Copyable {
  public let pid: Int32
  private var gate: clinux_gate

  public init(_ specification: ProcessSpecification) throws(Errno) {
    var gate = clinux_gate()
    pid = try unsafe specification.withSpawnArguments { unsafe clinux_spawn_gated($0, &gate) }
    self.gate = gate
  }

  public init(_ specification: PauseProcessSpecification) throws(Errno) {
    var gate = clinux_gate()
    pid = try specification.spawnPaused(at: &gate)
    self.gate = gate
  }

  deinit {
    var gate = gate
    unsafe clinux_gate_drop(&gate)
  }

  /// Resumes the child. If it fails before exec, reaps it and throws its error.
  public consuming func resume() throws(Errno) -> Process {
    var gate = gate
    let pid = pid
    discard self
    return try Process(pid: checkErrno(unsafe clinux_gate_open(pid, &gate)))
  }
}

/// A child of this process that has not been reaped yet.
public struct Process: Sendable, Hashable {
  public let pid: Int32

  /// Wraps the PID of a known child of this process.
  public init(pid: Int32) {
    precondition(pid > 0, "a pid is positive")
    self.pid = pid
  }

  /// Starts a process with default signal handlers and an empty signal mask. Returns once exec has
  /// succeeded, and otherwise throws the child's error.
  public static func spawn(_ specification: ProcessSpecification) throws(Errno) -> Process {
    try Process(pid: unsafe specification.withSpawnArguments { unsafe clinux_spawn($0) })
  }

  /// Reaps the child if it has ended; nil while it runs.
  public func reapIfExited() throws(Errno) -> ProcessExit? {
    var status: Int32 = 0
    let reaped = try checkErrno(unsafe clinux_wait(pid, 0, &status))
    return reaped == 0 ? nil : ProcessExit(status: status)
  }

  public func wait() throws(Errno) -> ProcessExit {
    var status: Int32 = 0
    try checkErrno(unsafe clinux_wait(pid, 1, &status))
    return ProcessExit(status: status)
  }

  /// Reaps any exited child. Returns nil if none has exited, and throws `Errno.noChild` if there
  /// are no children.
  public static func reapAnyExitedChild() throws(Errno) -> (pid: Int32, exit: ProcessExit)? {
    var status: Int32 = 0
    let reaped = try checkErrno(unsafe clinux_wait(-1, 0, &status))
    return reaped == 0 ? nil : (reaped, ProcessExit(status: status))
  }

  public func signal(_ signal: Signal) throws(Errno) {
    try checkErrno(clinux_kill(pid, signal.number))
  }

  /// Signals a process group, named by its leader's pid.
  public static func signalGroup(_ group: Int32, _ signal: Signal) throws(Errno) {
    precondition(group > 1, "a group is named by a pid above 1")
    try checkErrno(clinux_kill(-group, signal.number))
  }

  /// Returns the path of a command's executable. Searches `path` unless the command contains a `/`.
  public static func findExecutable(_ command: String, path: String) -> String? {
    if command.contains(byte: "/") { return Files.exists(command) ? command : nil }
    for directory in path.split(byte: ":") {
      let candidate = directory + "/" + command
      guard let status = try? Files.status(candidate) else { continue }
      if status.kind == .file && status.mode & 0o111 != 0 { return candidate }
    }
    return nil
  }
}

/// A process handle that is safe against PID reuse; see pidfd_open(2). It becomes readable when the
/// process exits.
public struct ProcessDescriptor: ~Copyable, Sendable {
  private let descriptor: FileDescriptor

  /// Throws `noProcess` if no process has the PID.
  public init(pid: Int32) throws(Errno) {
    descriptor = FileDescriptor(owning: try checkErrno(clinux_pidfd_open(pid)))
  }

  public var rawValue: Int32 { descriptor.rawValue }

  public func signal(_ signal: Signal) throws(Errno) {
    try checkErrno(clinux_pidfd_signal(descriptor.rawValue, signal.number))
  }
}

/// Strings as a null-terminated array of C strings.
final class CStringArray {
  private let bytes: [[CChar]]

  init(_ texts: [String]) {
    bytes = texts.map { Array($0.utf8CString) }
  }

  /// Safety: the pointers are valid only during `body`, which must not write through them.
  func withPointers<Result>(
    _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Result
  ) -> Result {
    let total = bytes.reduce(0) { $0 + $1.count }
    let storage = UnsafeMutablePointer<CChar>.allocate(capacity: max(total, 1))
    let pointers = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>.allocate(
      capacity: bytes.count + 1)
    defer {
      unsafe storage.deallocate()
      unsafe pointers.deallocate()
    }
    var offset = 0
    for (position, text) in bytes.enumerated() {
      let start = unsafe storage + offset
      for (index, character) in text.enumerated() { unsafe start[index] = character }
      unsafe (pointers + position).initialize(to: start)
      offset += text.count
    }
    unsafe (pointers + bytes.count).initialize(to: nil)
    return unsafe body(pointers)
  }
}

private func withOptionalCString<Result>(
  _ text: String?, _ body: (UnsafePointer<CChar>?) -> Result
) -> Result {
  guard let text else { return body(nil) }
  return unsafe text.withCString(body)
}

import Base
import EventLoop
import JSON
import Linux
import NodeAgentCore

/// One asynchronous invocation of an OCI runtime that has runc's command line. After `create` and
/// `exec --detach`, the pod supervisor becomes the parent of the new process.
final class RuncInvocation {
  private let program: String
  private let context: SupervisorContext
  /// The directory for runc's input and output files.
  private let path: String
  private let isTemporary: Bool
  private let directory: FileDescriptor
  private var console: Socket?
  private var running: (runc: Process, timer: LoopTimer)?

  /// The kubelet's `runtimeRequestTimeout`.
  private static let timeoutSeconds = 120
  /// A filtered environment, because runc would pass on variables that systemd set for the agent,
  /// such as NOTIFY_SOCKET. runc works sequentially, so more Go threads would only spin.
  static let environment = InheritedEnvironment.variables.map(\.assignment) + ["GOMAXPROCS=1"]

  /// Pass `attempt` only for `runc create`, whose files are then kept in that directory. Any other
  /// command gets a temporary directory.
  init(
    _ program: String, _ context: SupervisorContext, of attempt: ContainerAttemptDirectory? = nil
  ) throws(Errno) {
    self.program = program
    self.context = context
    isTemporary = attempt == nil
    path =
      attempt?.path ?? "\(context.directory.callsPath)/\(Hex.zeroPadded(Machine.randomUInt64()))"
    if isTemporary { try Files.makeDirectories(path) }
    directory = try Files.open(path, [.read, .directory])
  }

  deinit {
    guard isTemporary else { return }
    // Remove the directory after this loop iteration, so that the client gets its response first.
    _ = context.loop.schedule(after: .milliseconds(1)) { [context, path] in
      context.tryOrLog("remove \(path)") { try Files.removeTree(path) }
    }
  }

  func writeProcessFile(of process: JSONValue) throws(Errno) -> String {
    try Files.open(path + "/process.json", [.write, .create]).write(Bytes(process.text()))
    return path + "/process.json"
  }

  /// Runs a command that creates a process. `command` starts with the runtime's subcommand.
  func start(
    _ command: [String], id: String, root: String, _ stdio: StandardIO,
    then completion: @escaping ContainerDriver.Completion
  ) throws(Errno) {
    var arguments = command + ["--pid-file", path + "/pid"]
    var descriptors: [Int32?] = [nil, nil, nil]
    switch stdio {
    case .descriptors(let streams): descriptors = streams.map { $0?.file.rawValue }
    case .terminal:
      console = try Socket.listen(atPath: path + "/console")
      // The socket's own path may be too long for an address.
      let shortPath = "/proc/\(Machine.processID)/fd/\(directory.rawValue)/console"
      arguments += ["--console-socket", shortPath]
    }
    try run(arguments + [id], root: root, descriptors: descriptors) { [self] failure in
      completion(failure.map { .failure($0) } ?? readLaunchedProcess(by: command[0], id: id))
    }
    withExtendedLifetime(stdio) {}
  }

  /// Runs any subcommand. `completion` receives nil if it succeeds.
  func run(
    _ command: [String], root: String, descriptors: [Int32?] = [nil, nil, nil],
    then completion: @escaping (HostOperationError?) -> Void
  ) throws(Errno) {
    var specification = ProcessSpecification(program, ["--root", root])
    specification.path = try context.runc.executablePath(of: program)
    specification.arguments += ["--log", path + "/log", "--log-format", "json"] + command
    specification.descriptors = descriptors
    specification.environment = Self.environment
    // Kill runc if this supervisor exits, so that it does not keep creating resources while the
    // next supervisor removes them.
    specification.deathSignal = .kill
    let runc = try Process.spawn(specification)
    let timer = context.loop.schedule(after: .seconds(Self.timeoutSeconds)) { [self] in
      context.tryOrLog("stop \(program)") { try cancel() }
      completion(
        HostOperationError("\(program) \(command[0]) timed out after \(Self.timeoutSeconds)s"))
    }
    running = (runc, timer)
    context.children.watch(runc.pid) { [self] exit in
      running = nil
      context.loop.cancel(timer)
      if exit == .exited(code: 0) { return completion(nil) }
      let cause = readLastLoggedError() ?? "\(program) exited with code \(exit.shellCode)"
      completion(HostOperationError("OCI runtime \(command[0]) failed: \(cause)"))
    }
  }

  /// Kills runc and waits for it to exit. The completion is not called.
  func cancel() throws(Errno) {
    guard let (runc, timer) = running.take() else { return }
    context.loop.cancel(timer)
    context.children.unwatch(runc.pid)
    try runc.signal(.kill)
    _ = try runc.wait()
  }

  private func readLaunchedProcess(by subcommand: String, id: String)
    -> Result<LaunchedProcess, HostOperationError>
  {
    do throws(Errno) {
      guard let pid = Int32(try Files.read(path + "/pid").text), pid > 1 else { throw .noProcess }
      var launch = LaunchedProcess(pid: pid, runtimeID: id)
      // runc sent the terminal before it exited, so it is already queued in the socket.
      if let console = console.take() {
        guard let peer = try console.acceptUnixConnection() else { throw .wouldBlock }
        launch.terminal = SharedDescriptor(try peer.receiveDescriptor())
      }
      return .success(launch)
    } catch {
      return .failure(
        HostOperationError(
          "cannot monitor the container process after '\(program) \(subcommand)': \(error)"))
    }
  }

  private func readLastLoggedError() -> String? {
    do {
      for line in try Files.read(path + "/log").text.split(byte: "\n").reversed() {
        let entry = try JSONValue(parsing: Bytes(String(line)))
        if entry["level"]?.string == "error" { return entry["msg"]?.string }
      }
    } catch {
      // runc was killed before it wrote to its log.
    }
    return nil
  }
}

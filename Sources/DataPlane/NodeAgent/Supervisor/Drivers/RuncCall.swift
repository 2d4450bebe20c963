import Base
import EventLoop
import JSON
import Linux
import NodeAgentCore

/// One asynchronous run of an OCI runtime that has runc's command line. After `create` and
/// `exec --detach`, the pod supervisor becomes the parent of the new process.
final class RuncCall {
  private let program: String
  private let context: SupervisorContext
  /// Holds the files by which runc is asked and answers.
  private let path: String
  private let isTemporary: Bool
  private let directory: FileDescriptor
  private var console: Socket?
  private var running: (runc: Process, timer: LoopTimer)?

  /// The kubelet's `runtimeRequestTimeout`.
  private static let timeoutSeconds = 120
  /// runc would hand on what systemd meant for the agent, such as NOTIFY_SOCKET. It does one thing
  /// after the other, so Go's further threads would only spin.
  static let environment = ContainerEnvironment(Machine.environment).assignments + ["GOMAXPROCS=1"]

  /// An attempt has only one `create`, whose files lie in the `attempt`'s folder and go with it.
  /// Any other call gets a folder of its own.
  init(
    _ program: String, _ context: SupervisorContext, of attempt: AttemptDirectory? = nil
  ) throws(Errno) {
    self.program = program
    self.context = context
    isTemporary = attempt == nil
    path = attempt?.path ?? "\(context.directory.callsPath)/\(Hex.digits(Machine.randomWord()))"
    if isTemporary { try Files.makeDirectories(path) }
    directory = try Files.open(path, [.read, .directory])
  }

  deinit {
    guard isTemporary else { return }
    // The command's client is served at the end of this turn, and need not wait for the removal.
    _ = context.loop.schedule(after: .milliseconds(1)) { [context, path] in
      context.tryOrLog("remove \(path)") { try Files.removeTree(path) }
    }
  }

  /// Writes the description of a process for `runc exec`, and answers its path.
  func file(of process: JSONValue) throws(Errno) -> String {
    try Files.open(path + "/process.json", [.write, .create]).write(Bytes(process.text()))
    return path + "/process.json"
  }

  /// Runs a command that creates a process. `command` start with the runtime's subcommand.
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
      completion(failure.map { .failure($0) } ?? launch(by: command[0], id: id))
    }
    withExtendedLifetime(stdio) {}
  }

  /// Runs any subcommand. `completion` receives nil if it succeeds.
  func run(
    _ command: [String], root: String, descriptors: [Int32?] = [nil, nil, nil],
    then completion: @escaping (HostFailure?) -> Void
  ) throws(Errno) {
    var specification = ProcessSpecification(program, ["--root", root])
    specification.path = try context.runc.path(of: program)
    specification.arguments += ["--log", path + "/log", "--log-format", "json"] + command
    specification.descriptors = descriptors
    specification.environment = Self.environment
    // It must not continue to create what the next pod supervisor removes.
    specification.deathSignal = .kill
    let runc = try Process.spawn(specification)
    let timer = context.loop.schedule(after: .seconds(Self.timeoutSeconds)) { [self] in
      context.tryOrLog("stop \(program)") { try cancel() }
      completion(HostFailure("\(program) \(command[0]) timed out after \(Self.timeoutSeconds)s"))
    }
    running = (runc, timer)
    context.children.watch(runc.pid) { [self] exit in
      running = nil
      context.loop.cancel(timer)
      if exit == .exited(code: 0) { return completion(nil) }
      let cause = lastError() ?? "\(program) exited with code \(exit.shellCode)"
      completion(HostFailure("OCI runtime \(command[0]) failed: \(cause)"))
    }
  }

  /// Kills runc and waits for its end. The completion does not run.
  func cancel() throws(Errno) {
    guard let (runc, timer) = running.take() else { return }
    context.loop.cancel(timer)
    context.children.unwatch(runc.pid)
    try runc.signal(.kill)
    _ = try runc.wait()
  }

  private func launch(by subcommand: String, id: String) -> Result<LaunchedProcess, HostFailure> {
    do throws(Errno) {
      guard let pid = Int32(try Files.read(path + "/pid").text), pid > 1 else { throw .noProcess }
      var launch = LaunchedProcess(pid: pid, runtimeID: id)
      // The terminal was sent before runc ended, and has waited in the socket since.
      if let console = console.take() {
        guard let peer = try console.acceptLocal() else { throw .wouldBlock }
        launch.terminal = SharedDescriptor(try peer.receiveDescriptor())
      }
      return .success(launch)
    } catch {
      return .failure(
        HostFailure(
          "cannot monitor the container process after '\(program) \(subcommand)': \(error)"))
    }
  }

  private func lastError() -> String? {
    do {
      for line in try Files.read(path + "/log").text.split(byte: "\n").reversed() {
        let entry = try JSONValue(parsing: Bytes(String(line)))
        if entry["level"]?.string == "error" { return entry["msg"]?.string }
      }
    } catch {
      // runc was killed before it could say anything.
    }
    return nil
  }
}

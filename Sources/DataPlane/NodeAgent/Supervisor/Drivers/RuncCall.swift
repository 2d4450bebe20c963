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
  private let isScratch: Bool
  private let folder: FileDescriptor
  private var console: Socket?
  private var running: (runc: Process, timer: LoopTimer)?

  /// The kubelet's `runtimeRequestTimeout`.
  private static let limitSeconds = 120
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
    isScratch = attempt == nil
    path = attempt?.path ?? "\(context.folder.callsPath)/\(Hex.digits(Machine.randomWord()))"
    if isScratch { try Files.makeFolders(path) }
    folder = try Files.open(path, [.read, .folder])
  }

  deinit {
    guard isScratch else { return }
    // The command's client is served at the end of this turn, and need not wait for the removal.
    _ = context.loop.schedule(after: .milliseconds(1)) { [context, path] in
      context.tolerating("remove \(path)") { try Files.removeTree(path) }
    }
  }

  /// Writes the description of a process for `runc exec`, and answers its path.
  func file(of process: JSONValue) throws(Errno) -> String {
    try Files.open(path + "/process.json", [.write, .create]).write(Bytes(process.text()))
    return path + "/process.json"
  }

  /// Runs a command that creates a process. `words` start with the runtime's subcommand.
  func start(
    _ words: [String], id: String, root: String, _ wiring: Wiring,
    then completion: @escaping ContainerDriver.Completion
  ) throws(Errno) {
    var arguments = words + ["--pid-file", path + "/pid"]
    var descriptors: [Int32?] = [nil, nil, nil]
    switch wiring {
    case .descriptors(let streams): descriptors = streams.map { $0?.file.rawValue }
    case .terminal:
      console = try Socket.listen(atPath: path + "/console")
      // The socket's own path may be too long for an address.
      let short = "/proc/\(Machine.processID)/fd/\(folder.rawValue)/console"
      arguments += ["--console-socket", short]
    }
    try run(arguments + [id], root: root, descriptors: descriptors) { [self] failure in
      completion(failure.map { .failure($0) } ?? launch(by: words[0], id: id))
    }
    withExtendedLifetime(wiring) {}
  }

  /// Runs any subcommand. `completion` receives nil if it succeeds.
  func run(
    _ words: [String], root: String, descriptors: [Int32?] = [nil, nil, nil],
    then completion: @escaping (HostFailure?) -> Void
  ) throws(Errno) {
    var specification = ProcessSpecification(program, ["--root", root])
    specification.path = try context.runc.path(of: program)
    specification.arguments += ["--log", path + "/log", "--log-format", "json"] + words
    specification.descriptors = descriptors
    specification.environment = Self.environment
    // It must not continue to create what the next pod supervisor removes.
    specification.deathSignal = .kill
    let runc = try Process.spawn(specification)
    let timer = context.loop.schedule(after: .seconds(Self.limitSeconds)) { [self] in
      context.tolerating("stop \(program)") { try cancel() }
      completion(HostFailure("\(program) \(words[0]) timed out after \(Self.limitSeconds)s"))
    }
    running = (runc, timer)
    context.children.watch(runc.pid) { [self] exit in
      running = nil
      context.loop.cancel(timer)
      if exit == .exited(code: 0) { return completion(nil) }
      let cause = lastError() ?? "\(program) exited with code \(exit.shellCode)"
      completion(HostFailure("OCI runtime \(words[0]) failed: \(cause)"))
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

  private func launch(by verb: String, id: String) -> Result<Launch, HostFailure> {
    do throws(Errno) {
      guard let pid = Int32(try Files.read(path + "/pid").text), pid > 1 else { throw .noProcess }
      var launch = Launch(pid: pid, runtimeID: id)
      // The terminal was sent before runc ended, and has waited in the socket since.
      if let console = console.take() {
        guard let peer = try console.acceptLocal() else { throw .wouldBlock }
        launch.terminal = SharedDescriptor(try peer.receiveDescriptor())
      }
      return .success(launch)
    } catch {
      return .failure(
        HostFailure("cannot monitor the container process after '\(program) \(verb)': \(error)"))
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

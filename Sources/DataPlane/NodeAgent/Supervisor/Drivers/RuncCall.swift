import Base
import EventLoop
import JSON
import Linux
import NodeAgentCore

/// One run of `runc create` or `runc exec --detach`. Either makes a process and ends, whereupon the
/// supervisor inherits that process. The loop goes on meanwhile.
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

  /// `words` begin with runc's verb.
  func start(
    _ words: [String], id: String, root: String, _ wiring: Wiring,
    then completion: @escaping ContainerDriver.Completion
  ) throws(Errno) {
    var specification = ProcessSpecification(program, ["--root", root])
    specification.path = try context.runc.path(of: program)
    specification.arguments += ["--log", path + "/log", "--log-format", "json"]
    specification.arguments += words + ["--pid-file", path + "/pid"]
    switch wiring {
    case .descriptors(let streams): specification.descriptors = streams.map { $0?.file.rawValue }
    case .terminal:
      console = try Socket.listen(atPath: path + "/console")
      // The socket's own path may be too long for an address.
      let short = "/proc/\(Machine.processID)/fd/\(folder.rawValue)/console"
      specification.arguments += ["--console-socket", short]
    }
    specification.arguments.append(id)
    specification.environment = Self.environment
    // It must not go on making what the next supervisor sweeps.
    specification.deathSignal = .kill
    let runc = try Process.spawn(specification)
    withExtendedLifetime(wiring) {}
    let timer = context.loop.schedule(after: .seconds(Self.limitSeconds)) { [self] in
      context.tolerating("stop runc") { try cancel() }
      completion(.failure(HostFailure("runc \(words[0]) timed out after \(Self.limitSeconds)s")))
    }
    running = (runc, timer)
    context.children.watch(runc.pid) { [self] exit in
      running = nil
      context.loop.cancel(timer)
      completion(outcome(of: words[0], exit, id: id))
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

  private func outcome(
    of verb: String, _ exit: ProcessExit, id: String
  ) -> Result<Launch, HostFailure> {
    guard exit == .exited(code: 0) else {
      let cause = lastError() ?? "runc exited with code \(exit.shellCode)"
      return .failure(HostFailure("OCI runtime \(verb) failed: \(cause)"))
    }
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
        HostFailure("cannot monitor the container process after 'runc \(verb)': \(error)"))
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

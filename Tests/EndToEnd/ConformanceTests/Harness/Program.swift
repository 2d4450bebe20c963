import Base
import Linux
import Synchronization

/// A program that a test needs is not installed. The test fails with installation instructions.
struct MissingProgram: Error, CustomStringConvertible {
  let name: String
  /// The command that provides it.
  let fix: String

  var description: String { "\(name) is not installed: \(fix)" }
}

/// A condition was not met before its timeout.
struct ConditionTimeout: Error, CustomStringConvertible {
  let what: String
  let seconds: Double
  let detail: String

  var description: String { "not within \(seconds) s: \(what)\n\(detail)" }
}

/// A program to run: its path, and the arguments that precede and follow those of every call.
struct Program: Sendable {
  let path: String
  var leading: [String] = []
  var trailing: [String] = []
  var environment: [String] = []

  static let etcd = locate("etcd", package: "etcd-server")
  static let etcdctl = locate("etcdctl", package: "etcd-client")
  static let curl = locate("curl", package: "curl")
  static let nghttp = locate("nghttp", package: "nghttp2-client")
  static let openssl = locate("openssl", package: "openssl")
  static let strace = locate("strace", package: "strace")
  static let bash = locate("bash", package: "bash")
  static let mount = locate("mount", package: "mount")
  static let unmount = locate("umount", package: "mount")

  /// The binary under test: the absolute path in `KEELSON`, or the release build.
  static let keelson: Result<Program, MissingProgram> = {
    let path = Machine.environmentValue("KEELSON") ?? "\(Repository.root)/.build/release/keelson"
    let missing = MissingProgram(name: path, fix: "swift build -c release --product keelson")
    return Files.exists(path) ? .success(Program(path: path)) : .failure(missing)
  }()

  static func locate(_ name: String, package: String) -> Result<Program, MissingProgram> {
    let path = (Machine.environmentValue("PATH") ?? "/usr/bin:/bin") + ":/usr/sbin:/sbin"
    guard let file = Process.findExecutable(name, path: path) else {
      return .failure(MissingProgram(name: "\(name) (\(package))", fix: "Tests/run download"))
    }
    return .success(Program(path: file))
  }

  /// Returns the same program with additional leading arguments.
  func with(_ arguments: [String], environment: [String] = []) -> Program {
    Program(
      path: path, leading: leading + arguments, trailing: trailing,
      environment: self.environment + environment)
  }

  /// Starts the program, with its output redirected to files in `directory`.
  func start(
    _ arguments: [String], in directory: ScratchDirectory, input: String = "",
    named name: String? = nil
  ) throws -> RunningProgram {
    let label = name ?? "run\(Self.runs.add(1, ordering: .relaxed).newValue)"
    let paths = ["in", "out", "err"].map { "\(directory.path)/\(label).\($0)" }
    try Files.replace(paths[0], with: Bytes(input))
    let reader = try Files.open(paths[0], [.read])
    let output = try Files.open(paths[1], [.write, .create, .append], mode: 0o600)
    let errors = try Files.open(paths[2], [.write, .create, .append], mode: 0o600)
    var specification = ProcessSpecification(path, leading + arguments + trailing)
    // The test run's own variables must not reach the programs, which read such variables as flags.
    let own = Set(environment.map { $0.prefix { $0 != "=" } })
    let inherited = Machine.environment.filter { line in
      !line.hasPrefix("KEELSON_") && !own.contains(line.prefix { $0 != "=" })
    }
    specification.environment = inherited + environment
    specification.descriptors = [reader.rawValue, output.rawValue, errors.rawValue]
    specification.newGroup = true
    let process = try Process.spawn(specification)
    return RunningProgram(process: process, outputPath: paths[1], errorPath: paths[2])
  }

  /// Runs the program to completion.
  func run(
    _ arguments: [String], input: String = "", within limit: Duration = .seconds(30)
  ) async throws -> ProgramResult {
    let directory = try ScratchDirectory()
    let running = try start(arguments, in: directory, input: input)
    let status = try await running.waitForExit(within: limit)
    return ProgramResult(
      status: status.shellCode, output: try running.output(), errors: try running.errors())
  }

  private static let runs = Atomic<Int>(0)
}

/// The exit status and the output of a program.
struct ProgramResult: Equatable, Sendable, CustomStringConvertible {
  /// The exit code, or 128 plus the signal number.
  let status: Int32
  let output: String
  let errors: String

  var description: String { "status \(status)\nout: \(output)\nerr: \(errors)" }
}

/// A running program.
final class RunningProgram: Sendable {
  let process: Process
  let outputPath: String
  let errorPath: String
  private let exitStatus = Mutex<ProcessExit?>(nil)

  init(process: Process, outputPath: String, errorPath: String) {
    self.process = process
    self.outputPath = outputPath
    self.errorPath = errorPath
  }

  func output() throws -> String { try Files.read(outputPath).text }
  func errors() throws -> String { try Files.read(errorPath).text }

  /// Returns the exit status, or nil while the program is running.
  func poll() throws -> ProcessExit? {
    try exitStatus.withLock { known in
      if known == nil { known = try process.reapIfExited() }
      return known
    }
  }

  func signal(_ signal: Signal) throws {
    guard try poll() == nil else { return }
    try process.signal(signal)
  }

  /// Waits for the program to exit, and kills it after the timeout.
  func waitForExit(within limit: Duration) async throws -> ProcessExit {
    do {
      return try await eventually("\(outputPath) ends", within: limit) { try self.poll() }
    } catch {
      try signal(.kill)
      throw error
    }
  }

  /// Kills the program and its process group, and reaps it.
  func kill() async throws {
    if try poll() == nil {
      try process.signal(.kill)
      // A pod supervisor that was just forked has no process group of its own yet.
      do throws(Errno) { try Process.signalGroup(process.pid, .kill) } catch {
        guard error == .noProcess else { throw error }
      }
    }
    _ = try await waitForExit(within: .seconds(10))
  }
}

/// Waits until `condition` returns a value. Tests wait for conditions, never for a fixed time.
@discardableResult
func eventually<Value>(
  _ what: String, within limit: Duration = .seconds(10),
  isolation: isolated (any Actor)? = #isolation, detail: () -> String = { "" },
  _ condition: () async throws -> Value?
) async throws -> Value {
  let clock = ContinuousClock()
  let deadline = clock.now + limit
  while true {
    if let value = try await condition() { return value }
    guard clock.now < deadline else {
      throw ConditionTimeout(what: what, seconds: limit / .seconds(1), detail: detail())
    }
    // Many conditions start a program, which takes CPU time from what they wait for.
    let waited = limit - (deadline - clock.now)
    try await Task.sleep(for: min(.milliseconds(10) + waited / 10, .milliseconds(200)))
  }
}

/// A temporary directory for one test, which is removed when this object is released.
final class ScratchDirectory: Sendable {
  let path: String

  init() throws {
    let root = Machine.environmentValue("TMPDIR") ?? "/tmp"
    path = "\(root)/keelson-test-\(String(Machine.randomUInt64(), radix: 16))"
    try Files.makeDirectory(path)
  }

  deinit {
    do { try Files.removeTree(path) } catch {
      // A program is still writing to it. The next boot clears temporary files.
    }
  }

  func write(_ name: String, _ text: String) throws -> String {
    let file = "\(path)/\(name)"
    try Files.replace(file, with: Bytes(text))
    return file
  }
}

/// Returns loopback TCP ports that were just free. They are below the kernel's ephemeral port
/// range, whose ports could be taken while a member restarts.
func freePorts(_ count: Int) throws -> [UInt16] {
  var sockets: [ListeningSocket] = []
  while sockets.count < count {
    do {
      sockets.append(try ListeningSocket(port: UInt16.random(in: 20_000..<32_000)))
    } catch let error as Errno where error == .addressInUse {
      continue
    }
  }
  return sockets.map(\.port)
}

/// Reserves a port by listening on it.
final class ListeningSocket {
  let port: UInt16
  private let socket: Socket

  init(port: UInt16 = 0) throws {
    socket = try Socket.listen(on: SocketAddress(.loopbackV4, port: port))
    self.port = try socket.localAddress().port
  }
}

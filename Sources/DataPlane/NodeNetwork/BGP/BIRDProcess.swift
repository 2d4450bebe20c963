import Base
import Linux
import NodeNetworkCore

/// The BIRD process of one network namespace. It is a daemon, so BGP sessions stay up while the
/// proxy restarts. Every method blocks.
struct BIRDProcess: Sendable {
  private let directory: String
  /// The configuration that the running process is known to have.
  private var applied: BIRDConfiguration?

  private typealias Failure = ExternalDaemon.Failure

  static let daemon = ExternalDaemon(name: "bird", package: "bird2")
  /// BIRD parses data from the network, so it runs as the user `nobody`.
  private static let user = "65534"

  /// Refers to the BIRD process of this thread's network namespace.
  init() throws(Errno) {
    directory = try ExternalDaemon.runtimeDirectory("bgp")
  }

  private var socket: String { directory + "/bird.ctl" }
  private var configurationFile: String { directory + "/bird.conf" }
  /// These arguments also distinguish the process from any other BIRD on the host.
  private var arguments: [String] { ["-c", configurationFile, "-s", socket] }

  /// Starts or reconfigures the process if necessary. Returns the state of its sessions.
  mutating func synchronize(_ configuration: BIRDConfiguration) -> BGPSessions {
    do {
      if (try? sendCommand("show status")) == nil {
        try killAndRemoveFiles()
        try writeConfiguration(configuration)
        try start()
      } else if configuration != applied {
        try writeConfiguration(configuration)
        _ = try sendCommand("configure")
      }
      applied = configuration
      return configuration.parseSessions(inProtocols: try sendCommand("show protocols"))
    } catch {
      applied = nil
      return BGPSessions(problems: [
        "cannot advertise BGP routes: " + (error is Errno ? "\(directory): " : "") + "\(error)"
      ])
    }
  }

  /// Kills the process, which closes its sessions, and removes its files.
  func killAndRemoveFiles() throws {
    guard Files.exists(directory) else { return }
    try ExternalDaemon.send(.kill, to: Self.daemon.processes(startedWith: arguments))
    try Files.removeTree(directory)
  }

  private func writeConfiguration(_ configuration: BIRDConfiguration) throws(Errno) {
    try Files.makeDirectories(directory)
    try Files.replace(configurationFile, with: Bytes(configuration.text))
    try Files.setMode(configurationFile, 0o644)
    try Files.setMode(directory, 0o711)
  }

  private func start() throws {
    let identity = ["-u", Self.user, "-g", Self.user]
    if let reason = try Self.daemon.run(arguments + identity, in: directory) {
      throw Failure("bird failed to start: \(reason)")
    }
    // Give the control socket back to root. BIRD makes it owned by `nobody`, a user that other
    // programs share.
    try Files.setOwner(socket, user: 0, group: 0)
  }

  private func sendCommand(_ command: String) throws -> String {
    let connection = try Socket.connect(toPath: socket)
    func readResponse() throws -> String {
      var response = ""
      while try !Self.isResponseComplete(response) {
        try ExternalDaemon.awaitReadable(connection.rawValue)
        let part = try connection.descriptor.read(16 << 10)
        guard !part.isEmpty else { throw Errno.connectionReset }
        response += part.text
      }
      return response
    }
    // The first response is a greeting.
    _ = try readResponse()
    try connection.descriptor.write(Bytes(command + "\n"))
    return try readResponse()
  }

  /// A response ends with a line that has a four-digit code and a space. Codes from 8000 are
  /// errors.
  private static func isResponseComplete(_ response: String) throws -> Bool {
    guard response.utf8.last == UInt8(ascii: "\n"), let line = response.split(byte: "\n").last,
      let code = UInt16(line.prefix(4)), line.dropFirst(4).first == " "
    else { return false }
    guard code < 8000 else { throw Failure("bird reported: \(line.dropFirst(5))") }
    return true
  }
}

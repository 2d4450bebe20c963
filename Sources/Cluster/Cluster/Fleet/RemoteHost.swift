import Base
import ClusterCore
import CommandKit
import JSON
import Linux
import NodeAgent
import NodeAgentCore

/// A host in an inventory, reached with the user's ssh client. Commands run there as root.
struct RemoteHost {
  let entry: FleetInventory.HostEntry
  /// The path of ssh, and its flags.
  let ssh: [String]

  static let directory = "/var/lib/keelson"
  /// The installed binary. It precedes the package's binary in every PATH, including systemd's.
  static let programPath = "/usr/local/bin/keelson"
  /// This unit takes precedence over the package's unit, as the binary does.
  private static let unitPath = "/usr/local/lib/systemd/system/keelson.service"
  static let unit = Bytes(embeddedFiles["keelson.service"] ?? "")

  var name: String { entry.host.name }
  var identityFlags: String {
    "--name \(name) --address \(entry.host.address) --roles \(entry.host.roles)"
  }

  static func sshCommandLine(options: [(flag: String, value: String?)]) throws -> [String] {
    guard
      let ssh = Process.findExecutable("ssh", path: Machine.environmentValue("PATH") ?? "/usr/bin")
    else {
      throw CommandError(
        "required program not found: ssh", advice: "run 'apt-get install -y openssh-client'")
    }
    return [ssh, "-T"] + options.flatMap { flag, value in value.map { [flag, $0] } ?? [] }
      + ["BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=15"].flatMap { ["-o", $0] }
  }

  func install(program: Bytes) throws {
    try write(program, to: Self.programPath, mode: "755", validation: #""$new" version"#)
  }

  /// Installs and starts the systemd unit, which takes over the running cluster.
  func enableService() throws {
    try runShellCommand("umask 022; mkdir -p \(Files.directory(of: Self.unitPath))")
    try write(Self.unit, to: Self.unitPath, mode: "644")
    try runShellCommand(
      "systemctl daemon-reload; systemctl reenable keelson; systemctl start keelson")
  }

  /// Runs `keelson join` with the token in the output of `keelson token create`.
  @discardableResult
  func join(_ address: IPv4Address, tokenIn text: String) throws -> String {
    try runShellCommand(
      "keelson join \(address) - \(identityFlags)", input: Bytes("\(try JoinToken(in: text))\n"))
  }

  /// Runs a command as root, and returns its output. An error includes the last lines of stderr.
  @discardableResult func runShellCommand(
    _ line: String, input: Bytes = Bytes(), timeout: Duration = .seconds(900)
  ) throws -> String {
    let script = "set -e; export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; " + line
    let command = #"$(test "$(id -u)" = 0 || echo sudo -n) sh -c "# + script.shellWord
    let arguments = ssh.dropFirst() + ["--", entry.destination, command]
    let run: SubprocessResult
    do {
      run = try SubprocessResult(
        ProcessSpecification(ssh[0], Array(arguments)), input: input, timeout: timeout)
    } catch {
      throw CommandError(error.message)
    }
    guard run.hasSucceeded else {
      let errorLines = run.errors.text.split(whereSeparator: \.isNewline).suffix(12).map {
        "\n  | \($0)"
      }
      throw CommandError(
        "ssh \(entry.destination) exited with code \(run.exit.shellCode)" + errorLines.joined())
    }
    return run.output.text
  }

  /// Reads the host's state. Each output line has a prefix, so that a login banner is ignored.
  func readHostState(files: [String]) throws -> FleetPlan.HostState {
    func digest(of path: String, as marker: String) -> String {
      "if [ -f \(path) ]; then echo keelson-\(marker) $(sha256sum < \(path)); fi"
    }
    let lines =
      [digest(of: #""$(command -v keelson)""#, as: "program")]
      + files.enumerated().map { digest(of: "\(Self.directory)/\($1)".shellWord, as: "file-\($0)") }
      + [
        digest(of: Self.unitPath, as: "unit"),
        "if [ -d /run/systemd/system ]; then echo keelson-service "
          + "$(systemctl is-enabled keelson 2> /dev/null) $(systemctl is-active keelson); fi",
        "if [ -f \(Self.directory)/cluster.json ]; then echo keelson-report \"$(keelson hosts __report)\"; fi",
      ]
    var values: [Substring: Substring] = [:]
    let output = try runShellCommand(lines.joined(separator: "; "))
    for line in output.split(whereSeparator: \.isNewline) {
      let marker = line.prefix { $0 != " " }
      values[marker] = line.dropFirst(marker.count + 1)
    }
    func digest(_ marker: String) -> String? {
      values["keelson-\(marker)"].map { String($0.prefix(64)) }
    }
    var observation = FleetPlan.HostState()
    observation.program = digest("program")
    for (index, file) in files.enumerated() { observation.files[file] = digest("file-\(index)") }
    observation.service = values["keelson-service"].map {
      FleetPlan.SystemdUnitState(unit: digest("unit"), isEnabledAndActive: $0 == "enabled active")
    }
    observation.hasCluster = values["keelson-report"] != nil
    observation.report = values["keelson-report"].flatMap {
      FleetHostReport(try? JSONValue(parsing: Bytes(String($0))))
    }
    return observation
  }

  /// Replaces a file atomically. `validation` is a shell command that must succeed first; `$new` is
  /// the path of the new file.
  func write(_ bytes: Bytes, to path: String, mode: String, validation: String = "true") throws {
    let new = (Files.directory(of: path) + "/.keelson-fleet.new").shellWord
    try runShellCommand(
      "umask 077; new=\(new); trap 'rm -f \"$new\"' EXIT; mkdir -p \(Files.directory(of: path).shellWord); "
        + "cat > \"$new\"; test $(wc -c < \"$new\") = \(bytes.count); chmod \(mode) \"$new\"; \(validation); "
        + "sync \"$new\"; mv \"$new\" \(path.shellWord)",
      input: bytes)
  }
}

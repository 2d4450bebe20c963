public import Base
import JSON

/// A host in an inventory, reached with the user's ssh client. Commands run there as root.
public struct RemoteHost: Sendable {
  public let host: Host
  let destination: String
  /// The path of ssh, and its flags.
  let ssh: [String]

  public static let directory = "/var/lib/keelson"
  /// The installed binary. It precedes the package's binary in every PATH, including systemd's.
  private static let programPath = "/usr/local/bin/keelson"
  /// This unit takes precedence over the package's unit, as the binary does.
  private static let unitPath = "/usr/local/lib/systemd/system/keelson.service"

  public init(_ host: Host, destination: String, ssh: [String] = []) {
    (self.host, self.destination, self.ssh) = (host, destination, ssh)
  }

  var name: String { host.name }
  var identityFlags: String { "--name \(name) --address \(host.address) --roles \(host.roles)" }

  /// Runs a command as root, and sets `contents` to its output.
  func run(_ line: String, input: Bytes = Bytes(), timeout: Duration = .seconds(900)) -> HostStep {
    let script = "set -e; export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; " + line
    let command = #"$(test "$(id -u)" = 0 || echo sudo -n) sh -c "# + script.shellWord
    return .workloads(
      .ssh(ssh, destination: destination, command: command, input: input, timeout: timeout))
  }

  /// Installs the program on a host that has no cluster.
  public func provision(with program: Bytes) -> HostStep {
    withState { observed in
      guard !observed.hasCluster else {
        throw CommandError(
          "\(destination) already belongs to a cluster",
          advice: "use 'keelson fleet apply' to repair or upgrade it")
      }
      return [install(program), .report(name, "installed \(Self.programPath)")]
    }
  }

  func install(_ program: Bytes) -> HostStep {
    write(program, to: Self.programPath, mode: "755", validation: #""$new" version"#)
  }

  /// Installs and starts the systemd unit, which takes over the running cluster.
  func enableService(unit: Bytes) -> HostStep {
    [
      run("umask 022; mkdir -p \(Self.parent(of: Self.unitPath))"),
      write(unit, to: Self.unitPath, mode: "644"),
      run("systemctl daemon-reload; systemctl reenable keelson; systemctl start keelson"),
    ]
  }

  /// Runs `keelson join` with the token that `createToken` leaves in `contents`.
  public func join(_ address: IPv4Address, createToken: HostStep) -> HostStep {
    createToken.then {
      let token = try JoinToken(in: $0.contents?.text ?? "")
      return run("keelson join \(address) - \(identityFlags)", input: Bytes("\(token)\n"))
    }
  }

  /// Replaces a file atomically. `validation` is a shell command that must succeed first; `$new` is
  /// the path of the new file.
  func write(_ bytes: Bytes, to path: String, mode: String, validation: String = "true") -> HostStep
  {
    let parent = Self.parent(of: path)
    return run(
      "umask 077; new=\((parent + "/.keelson-fleet.new").shellWord); trap 'rm -f \"$new\"' EXIT; "
        + "mkdir -p \(parent.shellWord); cat > \"$new\"; test $(wc -c < \"$new\") = \(bytes.count); "
        + "chmod \(mode) \"$new\"; \(validation); sync \"$new\"; mv \"$new\" \(path.shellWord)",
      input: bytes)
  }

  private static func parent(of path: String) -> String {
    String(path.split(atLast: "/")?.before ?? "")
  }

  /// Decides from the host's state. Each output line has a prefix, so that a login banner is
  /// ignored.
  func withState(
    files: [String] = [], _ decide: @escaping @Sendable (FleetPlan.HostState) throws -> HostStep
  ) -> HostStep {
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
    return run(lines.joined(separator: "; ")).then { state in
      func digest(_ marker: String) -> String? {
        state.markedOutput(marker).map { String($0.prefix(64)) }
      }
      var observed = FleetPlan.HostState(program: digest("program"))
      for (index, file) in files.enumerated() { observed.files[file] = digest("file-\(index)") }
      observed.service = state.markedOutput("service").map {
        (unit: digest("unit"), isEnabledAndActive: $0 == "enabled active")
      }
      let report = state.markedOutput("report")
      observed.hasCluster = report != nil
      observed.report = report.flatMap { FleetHostReport(Bytes($0).json) }
      return try decide(observed)
    }
  }
}

extension JoinToken {
  /// Finds the token in the output of `keelson token create`.
  public init(in text: String) throws {
    let words = text.split(whereSeparator: \.isWhitespace)
    guard let token = words.compactMap({ JoinToken(String($0)) }).last else {
      throw CommandError(
        "cannot get a join token: 'keelson token create' on the control plane host did not print one"
      )
    }
    self = token
  }
}

extension HostState {
  /// Returns the rest of the last line of a remote command's output that has the marker.
  func markedOutput(_ marker: String) -> String? {
    let prefix = "keelson-" + marker
    return contents?.text.split(whereSeparator: \.isNewline)
      .last { $0.prefix { $0 != " " } == prefix }.map { String($0.dropFirst(prefix.count + 1)) }
  }
}

public import Base
import JSON

/// The file of `keelson fleet`: the hosts that a cluster is to have, and how SSH reaches them.
public struct Inventory: Sendable {
  /// The servers come first, in the file's order, and then the nodes.
  public private(set) var entries: [Entry] = []
  /// The flags of `init`, each as `--name=value`.
  public private(set) var clusterFlags: [String] = []
  /// The program that the hosts get; nil for the one that reads the file.
  public private(set) var program: String?
  /// Local files, by their paths within each host's cluster folder.
  public private(set) var files: [String: String] = [:]
  public private(set) var ssh = SSH()

  public struct Entry: Sendable {
    public let host: Host
    /// What ssh is told to connect to.
    public let destination: String
  }

  /// What is nil here is left to the user's configuration of ssh.
  public struct SSH: Sendable {
    public var user: String?
    public var port: UInt16?
    public var key: String?
    public var config: String?
  }

  /// Says which field is wrong, and why.
  public struct Fault: Error, Hashable, Sendable {
    public let message: String

    init(_ field: String, _ reason: String) {
      message = field.isEmpty ? reason : "\(field): \(reason)"
    }
  }

  /// Each host's entry says these.
  private static let flagsOfOneHost: Set = ["name", "address", "roles", "dir"]

  /// Reads YAML or JSON.
  public init(_ text: Bytes) throws(Fault) {
    let root = try Self.fields(
      try Self.document(text), "", ["hosts", "cluster", "ssh", "program", "files"])
    program = try Self.text(root["program"], "program")
    try readSSH(root["ssh"])
    try readCluster(root["cluster"])
    for file in try Self.fields(root["files"], "files", nil).members {
      let parts = file.name.split(byte: "/", omittingEmptySubsequences: false)
      guard !parts.contains(where: { $0.isEmpty || $0 == ".." }) else {
        throw Fault("files.\(file.name)", "expected a path within the cluster's folder")
      }
      files[file.name] = try Self.text(file.value, "files.\(file.name)")
    }
    guard let hosts = root["hosts"]?.array else { throw Fault("hosts", "expected a list") }
    for (index, value) in hosts.enumerated() { try add(value, at: "hosts[\(index)]") }
    entries = entries.filter(\.host.roles.isServer) + entries.filter { !$0.host.roles.isServer }
    guard
      let first = entries.firstIndex(where: {
        $0.host.roles.isSuperset(of: [.store, .controlPlane])
      })
    else { throw Fault("hosts", "one at least needs both the roles store and control-plane") }
    entries.insert(entries.remove(at: first), at: 0)
  }

  private mutating func add(_ value: JSONValue, at place: String) throws(Fault) {
    let fields = try Self.fields(value, place, ["name", "address", "roles", "ssh"])
    guard let name = fields["name"]?.string else {
      throw Fault(place + ".name", fields["name"] == nil ? "is missing" : "put it in quotes")
    }
    guard let address = fields["address"]?.string.flatMap({ IPv4Address($0) }) else {
      throw Fault(place + ".address", "expected an IPv4 address; a name for ssh belongs in ssh")
    }
    let words = (fields["roles"]?.array ?? [fields["roles"] ?? "node"]).map { $0.string ?? "?" }
    guard let roles = HostRoles(words.joined(separator: ",")) else {
      throw Fault(place + ".roles", HostRoles.expectation)
    }
    let host = Host(name: name, address: address, roles: roles)
    if let objection = host.objection { throw Fault(place, objection) }
    if let other = entries.first(where: { $0.host.name == name || $0.host.address == address }) {
      throw Fault(place, "\(other.host.name) at \(other.host.address) has its name or address")
    }
    let destination = try Self.text(fields["ssh"], place + ".ssh") ?? "\(address)"
    if let other = entries.first(where: { $0.destination == destination }) {
      throw Fault(place + ".ssh", "is that of \(other.host.name)")
    }
    if clusterFlags.contains("--api-address=\(address)") {
      throw Fault(place + ".address", "is cluster.api-address, which has to be a free one")
    }
    entries.append(Entry(host: host, destination: destination))
  }

  private mutating func readSSH(_ value: JSONValue?) throws(Fault) {
    let fields = try Self.fields(value, "ssh", ["user", "port", "key", "config"])
    ssh.user = try Self.text(fields["user"], "ssh.user")
    ssh.key = try Self.text(fields["key"], "ssh.key")
    ssh.config = try Self.text(fields["config"], "ssh.config")
    guard let port = try Self.text(fields["port"], "ssh.port") else { return }
    ssh.port = UInt16(port)
    if ssh.port == nil { throw Fault("ssh.port", "expected 1 to 65535") }
  }

  private mutating func readCluster(_ value: JSONValue?) throws(Fault) {
    for flag in try Self.fields(value, "cluster", nil).members {
      let place = "cluster.\(flag.name)"
      if Self.flagsOfOneHost.contains(flag.name) {
        throw Fault(place, "is no setting of a cluster")
      }
      for item in flag.value.array ?? [flag.value] {
        if let text = try Self.text(item, place) { clusterFlags.append("--\(flag.name)=\(text)") }
      }
    }
  }

  private static func document(_ text: Bytes) throws(Fault) -> JSONValue {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: text).filter { !$0.value.isNull }
    } catch {
      throw Fault("", "\(error)")
    }
    guard documents.count == 1 else { throw Fault("", "expected one document, with hosts") }
    if let twice = documents[0].duplicateKeys.first {
      throw Fault("line \(twice.position.line)", "\(twice.name) stands twice")
    }
    return documents[0].value
  }

  /// Returns a mapping that has only `known` fields, or any if that is nil.
  private static func fields(
    _ value: JSONValue?, _ place: String, _ known: [String]?
  ) throws(Fault) -> JSONObject {
    guard let value, !value.isNull else { return JSONObject() }
    guard let object = value.object else { throw Fault(place, "expected a mapping") }
    if let known, let stray = object.members.first(where: { !known.contains($0.name) }) {
      throw Fault(
        place, "unknown field \"\(stray.name)\": expected \(known.joined(separator: ", "))")
    }
    return object
  }

  private static func text(_ value: JSONValue?, _ place: String) throws(Fault) -> String? {
    switch value {
    case nil, .null: return nil
    case .string(let text): return text
    case .number, .bool: return value?.text()
    case .array, .object: throw Fault(place, "expected a single value")
    }
  }
}

public import Base
public import JSON

/// The inventory file of `keelson fleet`: the cluster's desired hosts, and their SSH settings.
public struct FleetInventory: Sendable {
  /// The hosts: first the servers in file order, and then the worker nodes.
  public private(set) var entries: [RemoteHost] = []
  /// The flags of `init`, each as `--name=value`.
  public private(set) var clusterFlags: [String] = []
  /// The binary to install on the hosts, or nil for the running binary.
  public private(set) var program: String?
  /// The local paths of the files to copy, by their path in each host's cluster directory.
  public private(set) var files: [String: String] = [:]
  public private(set) var ssh = SSHSettings()

  /// Nil values come from the user's SSH configuration.
  public struct SSHSettings: Sendable {
    public var user: String?
    public var port: UInt16?
    public var key: String?
    public var config: String?
  }

  /// The flags that are set in each host's entry, and not for the cluster.
  private static let perHostFlags: Set = ["name", "address", "roles", "dir"]

  /// Parses YAML or JSON.
  public init(_ text: Bytes) throws(JSONFieldError) {
    let root = JSONField(try Self.parseDocument(text))
    try root.rejectFields(except: ["hosts", "cluster", "ssh", "program", "files"])
    program = try root["program"].scalarText()
    try readSSHSettings(root["ssh"])
    try readClusterFlags(root["cluster"])
    for name in try root["files"].keys() {
      let parts = name.split(byte: "/", omittingEmptySubsequences: false)
      guard !parts.contains(where: { $0.isEmpty || $0 == ".." }) else {
        throw root["files"][name].expectationError("a path inside the cluster directory")
      }
      files[name] = try root["files"][name].scalarText()
    }
    guard root["hosts"].isPresent else { throw root["hosts"].expectationError("a list") }
    for host in try root["hosts"].list() { try addHost(host) }
    entries = entries.filter(\.host.roles.isServer) + entries.filter { !$0.host.roles.isServer }
    guard
      let first = entries.firstIndex(where: {
        $0.host.roles.isSuperset(of: [.store, .controlPlane])
      })
    else {
      throw root["hosts"].error(
        "at least one host must have both the store and control-plane roles")
    }
    entries.insert(entries.remove(at: first), at: 0)
  }

  private mutating func addHost(_ field: JSONField) throws(JSONFieldError) {
    try field.rejectFields(except: ["name", "address", "roles", "ssh"])
    let fields = field.value
    guard let name = fields["name"]?.string else {
      throw field["name"].error(
        fields["name"] == nil ? "is missing" : "must be a string; put it in quotes")
    }
    guard let address = fields["address"]?.string.flatMap({ IPv4Address($0) }) else {
      throw field["address"].expectationError(
        "an IPv4 address; put a hostname for SSH in the ssh field")
    }
    let roleNames = (fields["roles"]?.array ?? [fields["roles"] ?? "node"]).map { $0.string ?? "?" }
    guard let roles = HostRoles(roleNames.joined(separator: ",")) else {
      throw field["roles"].error(HostRoles.invalidValueMessage)
    }
    let host = Host(name: name, address: address, roles: roles)
    if let validationError = host.validationError { throw field.error(validationError) }
    if let other = entries.first(where: { $0.host.name == name || $0.host.address == address }) {
      let duplicate = other.host.name == name ? "name" : "address"
      throw field.error(
        "duplicate \(duplicate): already used by \(other.host.name) at \(other.host.address)")
    }
    let destination = try field["ssh"].scalarText() ?? "\(address)"
    if let other = entries.first(where: { $0.destination == destination }) {
      throw field["ssh"].error("the host \(other.host.name) already uses this SSH destination")
    }
    if clusterFlags.contains("--api-address=\(address)") {
      throw field["address"].error("must differ from cluster.api-address")
    }
    entries.append(RemoteHost(host, destination: destination))
  }

  private mutating func readSSHSettings(_ field: JSONField) throws(JSONFieldError) {
    try field.rejectFields(except: ["user", "port", "key", "config"])
    ssh.user = try field["user"].scalarText()
    ssh.key = try field["key"].scalarText()
    ssh.config = try field["config"].scalarText()
    guard let port = try field["port"].scalarText() else { return }
    ssh.port = UInt16(port)
    if ssh.port == nil { throw field["port"].expectationError("a port number from 1 to 65535") }
  }

  private mutating func readClusterFlags(_ cluster: JSONField) throws(JSONFieldError) {
    for name in try cluster.keys() {
      let flag = cluster[name]
      if Self.perHostFlags.contains(name) {
        throw flag.error("not a cluster-wide setting; remove it from the cluster section")
      }
      for item in flag.value.array == nil ? [flag] : flag.elements {
        if let text = try item.scalarText() { clusterFlags.append("--\(name)=\(text)") }
      }
    }
  }

  private static func parseDocument(_ text: Bytes) throws(JSONFieldError) -> JSONValue {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: text).filter { !$0.value.isNull }
    } catch {
      throw JSONFieldError(reason: "\(error)")
    }
    guard documents.count == 1 else {
      throw JSONFieldError(reason: "expected one YAML document with a hosts list")
    }
    if let duplicate = documents[0].duplicateKeys.first {
      throw JSONFieldError(
        path: "line \(duplicate.position.line)", reason: "duplicate key \(duplicate.name)")
    }
    return documents[0].value
  }
}

extension JSONField {
  fileprivate func rejectFields(except known: [String]) throws(Failure) {
    guard let name = try keys().first(where: { !known.contains($0) }) else { return }
    throw error("unknown field \"\(name)\": expected \(known.joined(separator: ", "))")
  }

  /// Reads a string, a number or a boolean as text.
  fileprivate func scalarText() throws(Failure) -> String? {
    guard value.array == nil, value.object == nil else { throw expectationError("a single value") }
    return isPresent ? value.string ?? value.text() : nil
  }
}

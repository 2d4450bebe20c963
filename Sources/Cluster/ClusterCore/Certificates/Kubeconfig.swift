public import Base
public import JSON
import Objects

/// A kubeconfig, which holds the cluster addresses and credentials for kubectl (client-go
/// clientcmd/api/v1 Config).
public struct Kubeconfig {
  public var value: JSONValue

  /// The name of the cluster, the user and the context.
  public static let name = "keelson"

  public var encoded: Bytes { Bytes(value.yaml) }

  /// Returns a self-contained kubeconfig that can be copied elsewhere. It contains the
  /// administrator's private key.
  public static func makeSelfContained(
    _ plan: ClusterPlan, directory: ClusterDirectory, read: (String) throws -> Bytes
  ) rethrows -> Kubeconfig {
    let admin = LeafCertificateSpec.adminFile
    let ca = try Base64.encode(read(plan.caBundlePath(.api, in: directory))).json
    let user: JSONValue = try [
      "client-certificate-data": Base64.encode(read(directory.certificateFile(admin))).json,
      "client-key-data": Base64.encode(read(directory.privateKeyFile(admin))).json,
    ]
    let clusters: [JSONValue] = servers(of: plan).map {
      ["cluster": ["certificate-authority-data": ca, "server": $0.url.json], "name": $0.name.json]
    }
    let contexts: [JSONValue] = servers(of: plan).map {
      ["context": ["cluster": $0.name.json, "user": name.json], "name": $0.name.json]
    }
    return Kubeconfig(value: [
      "apiVersion": "v1", "kind": "Config", "clusters": .array(clusters),
      "contexts": .array(contexts), "current-context": .string(name), "preferences": [:],
      "users": [["name": .string(name), "user": user]],
    ])
  }

  /// Returns the named API endpoints. On a single host, they are `keelson`, `keelson-2` and so on.
  /// In a multi-host cluster, `keelson` is the API virtual IP or else this host, and each control
  /// plane host is `keelson-NAME`.
  private static func servers(of plan: ClusterPlan) -> [(name: String, url: String)] {
    guard let membership = plan.membership else {
      return plan.apiServers.map { ($0.number == 1 ? name : "\(name)-\($0.number)", $0.url) }
    }
    func url(_ address: IPv4Address) -> String { "https://\(address):\(HostMembership.apiPort)" }
    let hosts = HostList(plan.otherServers(with: .controlPlane) + [membership.host]).hosts
    return [(name, url(membership.apiAddress ?? membership.host.address))]
      + hosts.map { ("\(name)-\($0.name)", url($0.address)) }
  }
}

/// Merging into the user's kubeconfig.
extension Kubeconfig {
  private static let lists = ["clusters", "contexts", "users"]

  /// An empty file is an empty kubeconfig.
  public init(decoding bytes: Bytes) throws {
    let documents = try CommandError.withContext("invalid YAML") {
      try YAMLDocument.documents(in: bytes)
    }
    guard documents.count <= 1 else {
      throw CommandError("invalid YAML: the file must contain only one YAML document")
    }
    value = documents.first?.value ?? .null
    if value.isNull { value = ["apiVersion": "v1", "kind": "Config"] }
    guard let object = value.object else {
      throw CommandError("invalid kubeconfig: the top level of the file must be a YAML mapping")
    }
    if let kind = object["kind"], kind.string ?? "Config" != "Config" {
      throw CommandError("invalid kubeconfig: its kind is \(kind.text())")
    }
    for list in Self.lists where object[list]?.isNull == false && object[list]?.array == nil {
      throw CommandError("invalid kubeconfig: \(list) is not a list")
    }
  }

  /// Returns the entry name for the cluster in `other`: `keelson`, or `keelson2` and so on if other
  /// clusters use those names. An entry with the same address or CA is reused, because it belongs
  /// to the same cluster or to a cluster that it replaced.
  private func availableName(for other: Kubeconfig) -> String {
    let newCluster = other.value["clusters"]?[0]?["cluster"]
    let clusters = value["clusters"]?.array ?? []
    let names = [Self.name] + (0..<clusters.count).map { "\(Self.name)\($0 + 2)" }
    func cluster(_ name: String) -> JSONValue? {
      clusters.first { $0["name"]?.string == name }?["cluster"]
    }
    let existing = ["certificate-authority-data", "server"].flatMap { field in
      names.filter { cluster($0)?[field] == newCluster?[field] }
    }
    return existing.first ?? names.first { cluster($0) == nil } ?? Self.name
  }

  /// Adds the entries and the current context of `other`, and returns the name that they have in
  /// place of `keelson`. They replace the entries with the same names. Everything else is preserved
  /// in order, including a context's namespace.
  public mutating func merge(_ other: Kubeconfig) -> String {
    let name = availableName(for: other)
    func renamed(_ old: JSONValue?) -> JSONValue? {
      old?.string?.removingPrefix(Self.name).map { .string(name + $0) } ?? old
    }
    var object = value.object ?? JSONObject()
    for list in Self.lists {
      var entries = object[list]?.array ?? []
      for var entry in (other.value[list]?.array ?? []).compactMap(\.object) {
        entry["name"] = renamed(entry["name"])
        let index = entries.firstIndex { $0["name"] == entry["name"] }
        if var context = entry["context"]?.object {
          for field in ["cluster", "user"] { context[field] = renamed(context[field]) }
          context["namespace"] = index.flatMap { entries[$0]["context"]?["namespace"] }
          entry["context"] = .object(context)
        }
        if let index { entries[index] = .object(entry) } else { entries.append(.object(entry)) }
      }
      object[list] = .array(entries)
    }
    object["current-context"] = renamed(other.value["current-context"])
    value = .object(object)
    return name
  }
}

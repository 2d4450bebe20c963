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
  ) rethrows
    -> Kubeconfig
  {
    let caData = Base64.encode(try read(plan.caBundlePath(.api, in: directory)))
    let clusters = servers(of: plan).map { server -> JSONValue in
      let cluster: JSONValue = [
        "certificate-authority-data": .string(caData), "server": .string(server.url),
      ]
      return ["cluster": cluster, "name": .string(server.name)]
    }
    let contexts = servers(of: plan).map { server -> JSONValue in
      let context: JSONValue = ["cluster": .string(server.name), "user": .string(name)]
      return ["context": context, "name": .string(server.name)]
    }
    let user: JSONValue = [
      "client-certificate-data": .string(
        Base64.encode(try read(directory.certificateFile("api/kubernetes-admin")))),
      "client-key-data": .string(
        Base64.encode(try read(directory.privateKeyFile("api/kubernetes-admin")))),
    ]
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

  public enum Failure: Error, Hashable {
    /// The file is not a single valid YAML document.
    case unreadable(String)
    case notConfig(String)

    public var message: String {
      switch self {
      case .unreadable(let reason): "invalid YAML: \(reason)"
      case .notConfig(let reason): "invalid kubeconfig: \(reason)"
      }
    }
  }

  public init(value: JSONValue) {
    self.value = value
  }

  /// An empty file is an empty kubeconfig.
  public init(decoding bytes: Bytes) throws(Failure) {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: bytes)
    } catch {
      throw .unreadable("\(error)")
    }
    guard documents.count <= 1 else {
      throw .unreadable("the file must contain only one YAML document")
    }
    let value = documents.first?.value ?? .null
    switch value {
    case .null: self.init(value: ["apiVersion": "v1", "kind": "Config"])
    case .object(let object):
      guard object["kind"]?.string ?? "Config" == "Config" else {
        throw .notConfig("its kind is \(object["kind"]?.text() ?? "none")")
      }
      for list in Self.lists where object[list].map({ $0.array == nil && $0 != .null }) ?? false {
        throw .notConfig("\(list) is not a list")
      }
      self.init(value: value)
    case .bool, .number, .string, .array:
      throw .notConfig("the top level of the file must be a YAML mapping")
    }
  }

  private static let lists = ["clusters", "contexts", "users"]

  /// Returns the entry name for the cluster in `other`: `keelson`, or `keelson2` and so on if other
  /// clusters use those names. An entry with the same address or CA is reused, because it belongs
  /// to the same cluster or to a cluster that it replaced.
  public func availableName(for other: Kubeconfig) -> String {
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

  /// Returns the configuration with `name` in place of `keelson` in all of its names.
  public func renamed(to name: String) -> Kubeconfig {
    func replaceNamePrefix(_ old: inout JSONValue?) {
      if let suffix = old?.string?.removingPrefix(Self.name) { old = .string(name + suffix) }
    }
    var result = value.object ?? JSONObject()
    replaceNamePrefix(&result["current-context"])
    for list in Self.lists {
      let entries = (value[list]?.array ?? []).map { original -> JSONValue in
        var entry = original.object ?? JSONObject()
        replaceNamePrefix(&entry["name"])
        for field in ["cluster", "user"] where list == "contexts" {
          entry.editMember("context") { replaceNamePrefix(&$0[field]) }
        }
        return .object(entry)
      }
      result[list] = .array(entries)
    }
    return Kubeconfig(value: .object(result))
  }

  /// Merges the clusters, contexts, users and current context of `other`, and replaces entries with
  /// the same names. Everything else is preserved in order, including a context's namespace.
  public mutating func merge(_ other: Kubeconfig) {
    guard var object = value.object else { preconditionFailure("a config is a mapping") }
    for list in Self.lists {
      var entries = object[list]?.array ?? []
      for entry in other.value[list]?.array ?? [] {
        if let index = entries.firstIndex(where: { $0["name"] == entry["name"] }) {
          var entry = entry.object ?? JSONObject()
          if let namespace = entries[index]["context"]?["namespace"] {
            entry.editMember("context") { $0["namespace"] = namespace }
          }
          entries[index] = .object(entry)
        } else {
          entries.append(entry)
        }
      }
      object[list] = .array(entries)
    }
    if let currentContext = other.value["current-context"] {
      object["current-context"] = currentContext
    }
    value = .object(object)
  }
}

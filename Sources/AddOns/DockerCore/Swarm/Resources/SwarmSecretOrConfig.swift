public import Base
public import JSON
public import KubeClientCore

/// A secret or a config.
///
/// All Swarm services share secrets and configs, but a pod can mount them only from its own
/// namespace. The original is therefore stored in `SwarmMetadata.defaultNamespace`, and pods mount
/// an immutable copy of one version. This also lets old tasks keep the old content during an
/// update, and lets a rollback restore it.
public struct SwarmSecretOrConfig: SwarmResource {
  public let kind: Kind
  public private(set) var object: JSONValue

  public enum Kind: String, CaseIterable, Sendable {
    case secret, config

    public var objectKind: String { self == .secret ? "Secret" : "ConfigMap" }
    /// The top-level key for this kind in a Compose file.
    var section: String { rawValue + "s" }
    var contentPath: String {
      (self == .secret ? "data." : "binaryData.") + FileObjectReference.key
    }
  }

  public static let bytesMax = 1000 << 10

  public init(_ kind: Kind, object: JSONValue) {
    self.kind = kind
    self.object = object
  }

  /// Creates a secret or config that is not stored yet. Labels are `KEY=VALUE`.
  public init(_ kind: Kind, name: String, labels: [String], content: Bytes) throws(SwarmError) {
    try name.validateAsName(of: kind.rawValue)
    guard (1...Self.bytesMax).contains(content.count) else {
      throw .invalid(
        what: kind.rawValue, value: name, expected: "1 to \(Self.bytesMax) bytes of data")
    }
    self.kind = kind
    object = APIObjectReference(
      "v1", kind.objectKind, namespace: SwarmMetadata.defaultNamespace,
      name: KubernetesNames.dnsLabel(name)
    ).makeObject(["metadata": ["labels": [SwarmMetadata.original: ""]]])
    object[at: kind.contentPath] = .string(Base64.encode(content))
    let pairs = labels.map { $0.splitOnce(at: "=") }.map { ($0.head, $0.tail ?? "") }
    object.record = ["name": .string(name), "labels": .dictionary(Dictionary(pairs) { $1 })]
  }

  public var name: String { object.record[at: "name"].string ?? object.name }
  public var labels: [String: String] { object.record[at: "labels"].entries }
  public var stack: String? { labels[SwarmMetadata.stack] }

  public var objectReference: APIObjectReference {
    APIObjectReference(
      "v1", kind.objectKind, namespace: SwarmMetadata.defaultNamespace, name: object.name)
  }

  /// Returns a copy for a namespace. The copy's name contains the original's resource version
  /// instead of a digest, which would help an attacker to guess a secret.
  func copy(in namespace: String) -> JSONValue {
    let name = "\(object.name)-\(object[at: "metadata.resourceVersion"].plainText)"
    var copy = APIObjectReference(
      "v1", kind.objectKind, namespace: namespace, name: KubernetesNames.dnsLabel(name)
    ).makeObject(["immutable": true])
    copy[at: "metadata.labels"] = [SwarmMetadata.copyOf: .string(object.name)]
    copy[at: kind.contentPath] = object[at: kind.contentPath]
    return copy
  }

  public static let columns: DockerTable.Columns = [
    "ID": "ID", "Name": "NAME", "CreatedAt": "CREATED", "UpdatedAt": "UPDATED",
  ]

  public static let secretColumns: DockerTable.Columns = [
    "ID": "ID", "Name": "NAME", "Driver": "DRIVER", "CreatedAt": "CREATED", "UpdatedAt": "UPDATED",
  ]

  public static var filters: [String: (SwarmSecretOrConfig) -> String] { [:] }

  public func tableRow(now: WallTime) -> [String: String] {
    [
      "ID": id, "Name": name, "Driver": "", "CreatedAt": createdAt.age(at: now),
      "UpdatedAt": updatedAt.age(at: now),
      "Labels": labels.map { "\($0)=\($1)" }.sorted().joined(separator: ","),
    ]
  }

  /// The output of `inspect`, which never includes the content of a secret.
  public var inspection: JSONValue {
    let data = kind == .config ? object[at: kind.contentPath] : .null
    return inspectOutput(with: [
      "Spec": ["Name": .string(name), "Labels": .dictionary(labels), "Data": data]
    ])
  }
}

import Base
public import JSON
public import Objects

/// The data on one host that the store does not replicate.
public struct HostInventory: Hashable, Sendable {
  public private(set) var items: [Item]

  public struct Item: Hashable, JSONRecord {
    public var kind: Kind
    public var name: String
    /// The node of a volume, or the digest of an image.
    public var detail = ""
    /// Whether a volume was written in the last seconds, so that it may still be provisioned.
    public var isNew = false

    public init(_ kind: Kind, _ name: String, detail: String = "") {
      self.kind = kind
      self.name = name
      self.detail = detail
    }

    /// Whether both are copies of the same data.
    func isCopy(of other: Item) -> Bool {
      (kind, name, detail) == (other.kind, other.name, other.detail)
    }

    public static let jsonDefaults = Item(.volume, "")
    public static let jsonMembers: Members = [
      .required("kind", \.kind),
      .required("name", \.name) { HostAgentReport.printableFirstLine($0) },
      .optional("detail", \.detail) { HostAgentReport.printableFirstLine($0) },
      .omittedIfNullOrFalse("isNew", \.isNew),
    ]
  }

  public enum Kind: String, JSONRepresentable {
    /// The directory of a PersistentVolume.
    case volume
    /// An image that was built or loaded on the host, so that no registry may have it.
    case image
    /// An add-on that is enabled on the host, with its data.
    case addOn
    /// A file in the host's backup directory.
    case backup
    case caKeys
  }

  /// The number of items in a report in the store, whose requests are limited to 16 KiB.
  private static let summaryCountMax = 40

  public init(_ items: [Item] = []) {
    self.items = items
  }

  /// The items that the store cannot derive from its objects, up to a limit.
  public var summary: HostInventory {
    let kinds: [Kind] = [.caKeys, .addOn]
    let backups = items.filter { $0.kind == .backup }.suffix(Self.summaryCountMax / 4)
    let all =
      items.filter { kinds.contains($0.kind) } + backups + items.filter { $0.kind == .image }
    return HostInventory(Array(all.prefix(Self.summaryCountMax)))
  }

  public func contains(_ item: Item) -> Bool { items.contains(where: item.isCopy) }
}

extension HostInventory: JSONRepresentable {
  public static func decode(_ json: JSONValue) -> HostInventory? {
    [Item].decode(json).map(HostInventory.init)
  }
  public var json: JSONValue { items.json }
}

/// A PersistentVolume, and the one node that has its data.
public struct LocalVolume: Hashable, Sendable {
  public let name: String
  /// Nil unless the volume is tied to a single node.
  public let node: String?
  /// The name of its directory among the node's volumes. A PersistentVolume that attaches data
  /// without a claim has another name.
  public let directoryName: String
  /// The bound PVC as `NAMESPACE/NAME`.
  public let claim: String?
  /// Whether a `ClaimTransfer` keeps pods from using the volume.
  private(set) var isBlocked = false
  /// The time at which Keelson provisioned the volume, or nil if it did not.
  private(set) var provisioned: WallTime?

  public init(name: String, node: String?, claim: String?) {
    (self.name, directoryName) = (name, name)
    self.node = node
    self.claim = claim
  }

  public init(_ volume: StoredObject) {
    let spec = volume.json["spec"]
    let terms = spec?["nodeAffinity"]?["required"]?["nodeSelectorTerms"]?.array ?? []
    // Several terms are alternatives.
    let requirements = terms.prefix(terms.count == 1 ? 1 : 0).flatMap {
      ($0["matchExpressions"]?.array ?? []) + ($0["matchFields"]?.array ?? [])
    }
    let pinned = requirements.first {
      $0["operator"] == "In" && $0["values"]?.array?.count == 1
        && ["kubernetes.io/hostname", "metadata.name"].contains($0["key"]?.string)
    }
    let reference = volume.json["status"]?["phase"] == "Bound" ? spec?["claimRef"] : nil
    // A volume that only refers to another one has no data of its own.
    let isLink = volume.meta.annotations[VolumeLink.sourceAnnotation] != nil
    name = volume.meta.name
    isBlocked = ProvisionedVolume(volume).transfer != nil
    if ProvisionedVolume(volume).node != nil {
      provisioned = volume.json["metadata"]?["creationTimestamp"].flatMap(WallTime.decode)
    }
    let components = spec?["local"]?["path"]?.string?.split(byte: "/") ?? []
    directoryName =
      zip(components, components.dropFirst()).first { $0 == "volumes" && $1.hasPrefix("pvc-") }.map
    { String($1) } ?? name
    node =
      isLink ? nil : volume.meta.annotations["keelson.dev/node"] ?? pinned?["values"]?[0]?.string
    claim = reference.map { "\($0["namespace"]?.string ?? "")/\($0["name"]?.string ?? "")" }
  }
}

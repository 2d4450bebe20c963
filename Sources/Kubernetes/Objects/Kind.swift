import Base

/// A kind of API object, and the collection in which it is stored.
///
/// Keys, objects and requests all carry their kind, so it is a single reference: a copy only
/// updates a reference count, and most comparisons only compare references.
public struct Kind: Sendable {
  private let storage: Storage

  private final class Storage: Sendable {
    let group: String
    let version: String
    let name: String
    let plural: String
    let apiVersion: String
    let isNamespaced: Bool
    let isCustom: Bool
    let directory: String
    /// The hash of `directory`, which distinguishes most kinds without comparing strings.
    let directoryHash: Int
    let definition: (any KindDefinition)?
    let schemaTypeIndex = LazyValue<Int?>()

    init(
      _ group: String, _ version: String, _ name: String, _ plural: String, _ namespaced: Bool,
      isCustom: Bool, definition: (any KindDefinition)? = nil
    ) {
      self.group = group
      self.version = version
      self.name = name
      self.plural = plural
      self.isCustom = isCustom
      self.definition = definition
      apiVersion = group.isEmpty ? version : "\(group)/\(version)"
      isNamespaced = namespaced
      directory = isCustom ? "\(group)/\(plural)" : plural
      directoryHash = directory.hashValue
    }
  }

  public init(group: String, version: String, name: String, plural: String, isNamespaced: Bool) {
    storage = Storage(group, version, name, plural, isNamespaced, isCustom: false)
  }

  /// Creates a custom kind. A kind that is parsed from a store key has no version, name or
  /// definition; `APIResourceRegistry` provides them.
  public init(
    customGroup group: String, version: String = "", name: String = "", plural: String,
    isNamespaced: Bool, definition: (any KindDefinition)? = nil
  ) {
    storage = Storage(
      group, version, name, plural, isNamespaced, isCustom: true, definition: definition)
  }

  /// Empty for the core group.
  public var group: String { storage.group }
  public var version: String { storage.version }
  /// The value of `kind:`, such as `ReplicaSet`.
  public var name: String { storage.name }
  /// The resource name in keys and paths, such as `replicasets`.
  public var plural: String { storage.plural }
  public var isNamespaced: Bool { storage.isNamespaced }
  /// The value of `apiVersion:`, such as `v1` or `apps/v1`.
  public var apiVersion: String { storage.apiVersion }

  public var isCustom: Bool { storage.isCustom }

  /// The served version of a CustomResourceDefinition, stored here to avoid a table lookup.
  public var definition: (any KindDefinition)? { storage.definition }

  /// The directory of the kind's objects under `/registry/`: `pods`, or `cert-manager.io/issuers`
  /// for a custom kind. Unlike the plural, it is unique across groups, so tables of kinds are keyed
  /// by it.
  public var directory: String { storage.directory }

  /// The index of a built-in kind's type in `Schema.kubernetes`. It is cached, because each write
  /// needs it many times.
  var schemaTypeIndex: Int? {
    storage.schemaTypeIndex.value {
      Schema.kubernetes.typeIndex(apiVersion: apiVersion, kind: name)
    }
  }

  /// Returns whether both are the same instance, which is a fast check for the same version of the
  /// same kind.
  public func isIdentical(to other: Kind) -> Bool { storage === other.storage }
}

/// One version of a custom kind. The only conforming type is `CustomKindVersion`.
public protocol KindDefinition: AnyObject, Sendable {}

/// Kinds that differ only in their version are equal, because they name the same stored objects.
extension Kind: Hashable, Comparable {
  public static func == (left: Kind, right: Kind) -> Bool {
    left.storage === right.storage
      || left.storage.directoryHash == right.storage.directoryHash
        && left.directory == right.directory && (left.isCustom || left.name == right.name)
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(storage.directoryHash) }

  public static func < (left: Kind, right: Kind) -> Bool {
    left != right && (left.directory, left.name) < (right.directory, right.name)
  }
}

/// The kinds that the code refers to by name. Each is a row of `schema/resources.txt` with the flag
/// `kept`, which means that Keelson stores it.
extension Kind {
  public static let namespace = requiredStoredKind("namespaces")
  public static let node = requiredStoredKind("nodes")
  public static let pod = requiredStoredKind("pods")
  public static let event = requiredStoredKind("events")
  public static let replicaSet = requiredStoredKind("replicasets")
  public static let deployment = requiredStoredKind("deployments")
  public static let lease = requiredStoredKind("leases")
  public static let certificateSigningRequest = requiredStoredKind("certificatesigningrequests")
  public static let clusterRole = requiredStoredKind("clusterroles")
  public static let clusterRoleBinding = requiredStoredKind("clusterrolebindings")
  public static let configMap = requiredStoredKind("configmaps")
  public static let controllerRevision = requiredStoredKind("controllerrevisions")
  public static let cronJob = requiredStoredKind("cronjobs")
  public static let csiDriver = requiredStoredKind("csidrivers")
  public static let csiNode = requiredStoredKind("csinodes")
  public static let csiStorageCapacity = requiredStoredKind("csistoragecapacities")
  public static let customResourceDefinition = requiredStoredKind("customresourcedefinitions")
  public static let daemonSet = requiredStoredKind("daemonsets")
  public static let deviceClass = requiredStoredKind("deviceclasses")
  public static let endpoints = requiredStoredKind("endpoints")
  public static let endpointSlice = requiredStoredKind("endpointslices")
  public static let horizontalPodAutoscaler = requiredStoredKind("horizontalpodautoscalers")
  public static let ingress = requiredStoredKind("ingresses")
  public static let job = requiredStoredKind("jobs")
  public static let limitRange = requiredStoredKind("limitranges")
  public static let networkPolicy = requiredStoredKind("networkpolicies")
  public static let persistentVolume = requiredStoredKind("persistentvolumes")
  public static let persistentVolumeClaim = requiredStoredKind("persistentvolumeclaims")
  public static let podDisruptionBudget = requiredStoredKind("poddisruptionbudgets")
  public static let podTemplate = requiredStoredKind("podtemplates")
  public static let priorityClass = requiredStoredKind("priorityclasses")
  public static let replicationController = requiredStoredKind("replicationcontrollers")
  public static let resourceClaim = requiredStoredKind("resourceclaims")
  public static let resourceClaimTemplate = requiredStoredKind("resourceclaimtemplates")
  public static let resourceSlice = requiredStoredKind("resourceslices")
  public static let resourceQuota = requiredStoredKind("resourcequotas")
  public static let role = requiredStoredKind("roles")
  public static let roleBinding = requiredStoredKind("rolebindings")
  public static let runtimeClass = requiredStoredKind("runtimeclasses")
  public static let secret = requiredStoredKind("secrets")
  public static let service = requiredStoredKind("services")
  public static let serviceAccount = requiredStoredKind("serviceaccounts")
  public static let statefulSet = requiredStoredKind("statefulsets")
  public static let storageClass = requiredStoredKind("storageclasses")
  public static let volumeAttachment = requiredStoredKind("volumeattachments")
  public static let volumeAttributesClass = requiredStoredKind("volumeattributesclasses")

  /// The built-in kinds that Keelson stores, in key order.
  public static let all: [Kind] = ResourceTable.kubernetes.resources.filter(\.isStored).map(\.kind)
    .sorted()

  private static let byPlural = Dictionary(uniqueKeysWithValues: all.map { ($0.plural, $0) })

  public static func storedKind(plural: String) -> Kind? { byPlural[plural] }

  public static func storedKind(apiVersion: String, name: String) -> Kind? {
    all.first { $0.name == name && $0.apiVersion == apiVersion }
  }

  private static func requiredStoredKind(_ plural: String) -> Kind {
    guard let kind = storedKind(plural: plural) else {
      preconditionFailure("schema/resources.txt keeps no \(plural)")
    }
    return kind
  }
}

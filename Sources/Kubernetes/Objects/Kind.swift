import Base

/// A kind of API object and the collection that it is kept in.
///
/// Keys, objects and requests all carry their kind, so it is one reference: to copy it is to count,
/// and mostly to compare it is to compare references.
public struct Kind: Sendable {
  private let facts: Facts

  private final class Facts: Sendable {
    let group: String
    let version: String
    let name: String
    let plural: String
    let apiVersion: String
    let isNamespaced: Bool
    let isCustom: Bool
    let folder: String
    let definition: (any KindDefinition)?

    init(
      _ group: String, _ version: String, _ name: String, _ plural: String, _ spaced: Bool,
      isCustom: Bool, definition: (any KindDefinition)? = nil
    ) {
      self.group = group
      self.version = version
      self.name = name
      self.plural = plural
      self.isCustom = isCustom
      self.definition = definition
      apiVersion = group.isEmpty ? version : "\(group)/\(version)"
      isNamespaced = spaced
      folder = isCustom ? "\(group)/\(plural)" : plural
    }
  }

  /// Makes a kind that is built in.
  public init(
    group: String, version: String, name: String, plural: String, isNamespaced: Bool
  ) {
    facts = Facts(group, version, name, plural, isNamespaced, isCustom: false)
  }

  /// Makes a kind that a CustomResourceDefinition brings. A key of the store tells no version, name
  /// or definition, so the kind of a key lacks them; `APITypes` knows them.
  public init(
    customGroup group: String, version: String = "", name: String = "", plural: String,
    isNamespaced: Bool, definition: (any KindDefinition)? = nil
  ) {
    facts = Facts(
      group, version, name, plural, isNamespaced, isCustom: true, definition: definition)
  }

  /// Empty for the core group.
  public var group: String { facts.group }
  public var version: String { facts.version }
  /// As `kind:` spells it: `ReplicaSet`.
  public var name: String { facts.name }
  /// As keys and paths spell it: `replicasets`.
  public var plural: String { facts.plural }
  public var isNamespaced: Bool { facts.isNamespaced }
  /// As `apiVersion:` spells it: `v1`, `apps/v1`.
  public var apiVersion: String { facts.apiVersion }

  /// Tells whether a CustomResourceDefinition brings the kind.
  public var isCustom: Bool { facts.isCustom }

  /// A custom kind carries its type with it, so that no table has to be asked for it.
  public var definition: (any KindDefinition)? { facts.definition }

  /// Its objects lie in this folder of `/registry/`: `pods`, or `cert-manager.io/issuers` for a
  /// custom kind. Unlike a plural, no other group has it, so tables of kinds are keyed by it.
  public var folder: String { facts.folder }

  /// The same version of the same kind, as far as one look tells: both come from one table.
  public func isIdentical(to other: Kind) -> Bool { facts === other.facts }
}

/// Describes one version of a custom kind. The registry has the one type that conforms.
public protocol KindDefinition: AnyObject, Sendable {}

/// Two kinds are the same when they share a collection: versions are views of one object.
extension Kind: Hashable, Comparable {
  public static func == (left: Kind, right: Kind) -> Bool {
    left.facts === right.facts
      || left.folder == right.folder && (left.isCustom || left.name == right.name)
  }

  public func hash(into hasher: inout Hasher) { hasher.combine(folder) }

  public static func < (left: Kind, right: Kind) -> Bool {
    left != right && (left.folder, left.name) < (right.folder, right.name)
  }
}

/// The kinds that decisions name; each is a row of `schema/resources.txt` that is marked `kept`.
extension Kind {
  public static let namespace = kept("namespaces")
  public static let node = kept("nodes")
  public static let pod = kept("pods")
  public static let event = kept("events")
  public static let replicaSet = kept("replicasets")
  public static let deployment = kept("deployments")
  public static let lease = kept("leases")
  public static let certificateSigningRequest = kept("certificatesigningrequests")
  public static let clusterRole = kept("clusterroles")
  public static let clusterRoleBinding = kept("clusterrolebindings")
  public static let configMap = kept("configmaps")
  public static let controllerRevision = kept("controllerrevisions")
  public static let cronJob = kept("cronjobs")
  public static let csiDriver = kept("csidrivers")
  public static let csiNode = kept("csinodes")
  public static let csiStorageCapacity = kept("csistoragecapacities")
  public static let customResourceDefinition = kept("customresourcedefinitions")
  public static let daemonSet = kept("daemonsets")
  public static let deviceClass = kept("deviceclasses")
  public static let endpoints = kept("endpoints")
  public static let endpointSlice = kept("endpointslices")
  public static let horizontalPodAutoscaler = kept("horizontalpodautoscalers")
  public static let ingress = kept("ingresses")
  public static let job = kept("jobs")
  public static let limitRange = kept("limitranges")
  public static let networkPolicy = kept("networkpolicies")
  public static let persistentVolume = kept("persistentvolumes")
  public static let persistentVolumeClaim = kept("persistentvolumeclaims")
  public static let podDisruptionBudget = kept("poddisruptionbudgets")
  public static let podTemplate = kept("podtemplates")
  public static let priorityClass = kept("priorityclasses")
  public static let replicationController = kept("replicationcontrollers")
  public static let resourceClaim = kept("resourceclaims")
  public static let resourceClaimTemplate = kept("resourceclaimtemplates")
  public static let resourceSlice = kept("resourceslices")
  public static let resourceQuota = kept("resourcequotas")
  public static let role = kept("roles")
  public static let roleBinding = kept("rolebindings")
  public static let runtimeClass = kept("runtimeclasses")
  public static let secret = kept("secrets")
  public static let service = kept("services")
  public static let serviceAccount = kept("serviceaccounts")
  public static let statefulSet = kept("statefulsets")
  public static let storageClass = kept("storageclasses")
  public static let volumeAttachment = kept("volumeattachments")
  public static let volumeAttributesClass = kept("volumeattributesclasses")

  /// The kinds that Keelson keeps, in the order of their keys.
  public static let all: [Kind] = ResourceTable.kubernetes.resources.filter(\.isKept).map(\.kind)
    .sorted()

  private static let byPlural = Dictionary(uniqueKeysWithValues: all.map { ($0.plural, $0) })

  public static func kept(plural: String) -> Kind? { byPlural[plural] }

  public static func kept(apiVersion: String, name: String) -> Kind? {
    all.first { $0.name == name && $0.apiVersion == apiVersion }
  }

  private static func kept(_ plural: String) -> Kind {
    guard let kind = kept(plural: plural) else {
      preconditionFailure("schema/resources.txt keeps no \(plural)")
    }
    return kind
  }
}

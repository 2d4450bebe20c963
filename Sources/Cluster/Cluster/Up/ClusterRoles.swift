import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// Who may read and write which keys of the store, by the O of a client's certificate: what `up`
/// seeds the store with. The manual's page `roles` has the table.
enum ClusterRoles {
  static var document: Bytes {
    let roles: JSONValue = ["roles": [node, controllerManager, scheduler, apiServer]]
    return Bytes(roles.text(.indented) + "\n")
  }

  /// Every node may write what it reports and read what it is told; nothing of another's.
  private static let node = role(
    "node",
    [
      prefix("/nodes/{cn}/actual/", .readWrite),
      ["key": "/nodes/{cn}/heartbeat", "access": "readwrite"],
      ["key": "/network/wireguard/{cn}", "access": "readwrite"],
      prefix("/nodes/{cn}/", .read), prefix("/network/", .read), prefix("/cluster/", .read),
      ["grants": "/nodes/{cn}/grants", "access": "read"],
    ])

  /// Every kind, also those that are defined later, because whoever ends a namespace or collects
  /// garbage deletes of every kind; and what nodes are to do and to know of the network.
  private static let controllerManager = role(
    "controller-manager",
    ["/registry/", "/nodes/", "/network/", "/allocations/"].map { prefix($0, .readWrite) }
      + elections(ReconcilerTable.controllerManager()))

  /// Binds and preempts pods, chooses their volumes and devices, and charges their budgets; all
  /// else it reads. Further schedulers stand in elections that begin with `scheduler-`.
  private static let scheduler = role(
    "scheduler",
    [
      prefix("/registry/pods/", .readWrite), prefix("/registry/events/", .readWrite),
      prefix("/registry/nodes/", .read), prefix("/registry/persistentvolumes/", .readWrite),
      prefix("/registry/persistentvolumeclaims/", .readWrite),
      prefix("/registry/poddisruptionbudgets/", .readWrite),
      prefix("/election/scheduler-", .readWrite),
    ]
      + [prefix("/registry/resourceclaims/", .readWrite)]
      + ["csidrivers", "csinodes", "csistoragecapacities", "deviceclasses", "resourceslices"].map {
        prefix("/registry/\($0)/", .read)
      }
      + (ObjectRegistry.collections + ObjectRegistry.ruleCollections).map {
        prefix("\($0.prefix)", .read)
      }
      + elections(ReconcilerTable.scheduler()))

  /// Everything that users may see and want, as RBAC allows each of them, the addresses that
  /// Services are given, and which components are alive. The page keeps its sessions, and reads the
  /// nodes' keys for `why`. The history has its encryption key and its purges.
  private static let apiServer = role(
    "apiserver",
    [
      prefix("/registry/", .readWrite), prefix("/allocations/", .readWrite),
      prefix("/election/", .read), prefix("/page/", .readWrite), prefix("/nodes/", .read),
      prefix("/network/policy/", .read), prefix("/history/", .readWrite),
    ])

  private enum Access: String {
    case read
    case readWrite = "readwrite"
  }

  /// A component reads all candidates and writes those of its own reconcilers.
  private static func elections(_ reconcilers: [any Reconciler]) -> [JSONValue] {
    [prefix("/election/", .read)]
      + reconcilers.filter(\.electsLeader).map { prefix("/election/\($0.name)/", .readWrite) }
  }

  private static func role(_ name: String, _ permissions: [JSONValue]) -> JSONValue {
    ["name": .string(name), "permissions": .array(permissions)]
  }

  private static func prefix(_ key: String, _ access: Access) -> JSONValue {
    ["key": .string(key), "prefix": true, "access": .string(access.rawValue)]
  }
}

import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// The initial certificate roles, which grant access to store keys by the organization (O) of a
/// client's certificate. The `roles` manual page lists them.
enum ClusterRoles {
  static var document: Bytes {
    let roles: JSONValue = ["roles": [node, controllerManager, scheduler, apiServer]]
    return Bytes(roles.text(.indented) + "\n")
  }

  /// A node may write its own status and read its own desired state, but no keys of other nodes.
  private static let node = role(
    "node",
    [
      prefix("/nodes/{cn}/actual/", .readWrite),
      ["key": "/nodes/{cn}/heartbeat", "access": "readwrite"],
      ["key": "/network/wireguard/{cn}", "access": "readwrite"],
      prefix("/nodes/{cn}/", .read), prefix("/network/", .read), prefix("/cluster/", .read),
      ["grants": "/nodes/{cn}/grants", "access": "read"],
    ])

  /// Has access to every kind, including future ones, because namespace deletion and garbage
  /// collection delete objects of any kind. It also writes the nodes' desired state and the network
  /// data.
  private static let controllerManager = role(
    "controller-manager",
    ["/registry/", "/nodes/", "/network/", "/allocations/"].map { prefix($0, .readWrite) }
      + elections(ReconcilerTable.controllerManager()))

  /// Binds and preempts pods, chooses their volumes and devices, and updates their disruption
  /// budgets. All other access is read-only. Additional schedulers use elections whose names start
  /// with `scheduler-`.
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

  /// Has access to all API objects (RBAC restricts each user), Service IP allocations, and the
  /// elections. The web UI stores its sessions and reads the nodes' keys for `why`. The history
  /// stores its encryption key and its purges.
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

public import Base
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// The initial certificate roles, which grant access to store keys by the organization (O) of a
/// client's certificate. The `roles` manual page lists them.
public enum DefaultCertificateRoles {
  public static var document: Bytes {
    let roles: JSONValue = ["roles": [node, controllerManager, scheduler, apiServer, dns]]
    return Bytes(roles.text(.indented) + "\n")
  }

  /// A node may write its own status and read its own desired state, but no keys of other nodes.
  private static let node = role(
    "node",
    [
      prefixPermission("/nodes/{cn}/actual/", .readWrite),
      ["key": "/nodes/{cn}/heartbeat", "access": "readwrite"],
      ["key": "/network/wireguard/{cn}", "access": "readwrite"],
      prefixPermission("/nodes/{cn}/", .read), prefixPermission("/network/", .read),
      prefixPermission("/cluster/", .read), ["grants": "/nodes/{cn}/grants", "access": "read"],
      prefixPermission("/registry/csidrivers/", .read),
    ])

  /// A DNS server receives packets from every pod, so it may read only the network's records.
  private static let dns = role("dns", [prefixPermission("/network/", .read)])

  /// The controller manager writes the nodes' desired state, the network data and every kind, even
  /// future ones, because namespace deletion and garbage collection delete objects of any kind.
  private static let controllerManager = role(
    "controller-manager",
    ["/registry/", "/nodes/", "/network/", "/allocations/"].map { prefixPermission($0, .readWrite) }
      + electionPermissions(BuiltInReconcilers.controllerManagerReconcilers()))

  /// The scheduler binds and preempts pods, chooses their volumes and devices, and updates their
  /// disruption budgets. The claims that it creates are charged to quotas. All other access is
  /// read-only. Additional schedulers use elections whose names start with `scheduler-`.
  private static let scheduler = role(
    "scheduler",
    [
      prefixPermission("/registry/pods/", .readWrite),
      prefixPermission("/registry/events/", .readWrite),
      prefixPermission("/registry/nodes/", .read),
      prefixPermission("/registry/persistentvolumes/", .readWrite),
      prefixPermission("/registry/persistentvolumeclaims/", .readWrite),
      prefixPermission("/registry/poddisruptionbudgets/", .readWrite),
      prefixPermission("/election/scheduler-", .readWrite),
      prefixPermission("/registry/resourceclaims/", .readWrite),
      prefixPermission("/registry/resourcequotas/", .readWrite),
    ]
      + ["csidrivers", "csinodes", "csistoragecapacities", "deviceclasses", "resourceslices"].map {
        prefixPermission("/registry/\($0)/", .read)
      }
      + (ObjectRegistry.collections + ObjectRegistry.ruleCollections).map {
        prefixPermission("\($0.prefix)", .read)
      } + electionPermissions(BuiltInReconcilers.schedulerReconcilers()))

  /// The API server accesses all API objects (RBAC restricts each user), Service IP allocations and
  /// the elections. Its dashboard stores sessions and reads the nodes' keys for `keelson why`. The
  /// cluster history stores its encryption key and purge requests under `/history/`.
  private static let apiServer = role(
    "apiserver",
    [
      prefixPermission("/registry/", .readWrite), prefixPermission("/allocations/", .readWrite),
      prefixPermission("/election/", .read), prefixPermission("/page/", .readWrite),
      prefixPermission("/nodes/", .read),
      prefixPermission("/network/policy/", .read), prefixPermission("/history/", .readWrite),
    ])

  private enum Access: String {
    case read
    case readWrite = "readwrite"
  }

  /// A component reads all candidates and writes those of its own reconcilers.
  private static func electionPermissions(_ reconcilers: [any Reconciler]) -> [JSONValue] {
    [prefixPermission("/election/", .read)]
      + reconcilers.filter(\.electsLeader).map {
        prefixPermission("/election/\($0.name)/", .readWrite)
      }
  }

  private static func role(_ name: String, _ permissions: [JSONValue]) -> JSONValue {
    ["name": .string(name), "permissions": .array(permissions)]
  }

  private static func prefixPermission(_ key: String, _ access: Access) -> JSONValue {
    ["key": .string(key), "prefix": true, "access": .string(access.rawValue)]
  }
}

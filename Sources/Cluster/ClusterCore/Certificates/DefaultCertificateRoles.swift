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
    document(of: [node, controllerManager, scheduler, apiServer, dns])
  }

  /// A node may write its own status and read its own desired state, but no keys of other nodes.
  private static let node = role(
    "node", write("/nodes/{cn}/actual/"),
    [["key": "/nodes/{cn}/heartbeat", "access": "readwrite"]],
    [["key": "/network/wireguard/{cn}", "access": "readwrite"]],
    read("/nodes/{cn}/", "/network/", "/cluster/"),
    [["grants": "/nodes/{cn}/grants", "access": "read"]], read("/registry/csidrivers/"))

  /// A DNS server receives packets from every pod, so it may read only the network's records.
  private static let dns = role("dns", read("/network/"))

  /// The controller manager writes the nodes' desired state, the network data and every kind, even
  /// future ones, because namespace deletion and garbage collection delete objects of any kind.
  private static let controllerManager = role(
    "controller-manager", write("/registry/", "/nodes/", "/network/", "/allocations/"),
    elections(of: BuiltInReconcilers.controllerManagerReconcilers()))

  /// The scheduler binds and preempts pods, chooses their volumes and devices, and updates their
  /// disruption budgets. The claims that it creates are charged to quotas. All other access is
  /// read-only. Additional schedulers use elections whose names start with `scheduler-`.
  private static let scheduler = role(
    "scheduler", write("/registry/pods/", "/registry/events/"), read("/registry/nodes/"),
    write("/registry/persistentvolumes/", "/registry/persistentvolumeclaims/"),
    write("/registry/poddisruptionbudgets/", "/election/scheduler-"),
    write("/registry/resourceclaims/", "/registry/resourcequotas/"),
    read("/registry/csidrivers/", "/registry/csinodes/", "/registry/csistoragecapacities/"),
    read("/registry/deviceclasses/", "/registry/resourceslices/"),
    (ObjectRegistry.collections + ObjectRegistry.ruleCollections).flatMap { read("\($0.prefix)") },
    elections(of: BuiltInReconcilers.schedulerReconcilers()))

  /// The API server accesses all API objects (RBAC restricts each user), Service IP allocations and
  /// the elections. Its dashboard stores sessions and reads the nodes' keys for `keelson why`. The
  /// cluster history stores its encryption key and purge requests under `/history/`.
  private static let apiServer = role(
    "apiserver", write("/registry/", "/allocations/"), read("/election/"), write("/page/"),
    read("/nodes/", "/network/policy/"), write("/history/"))

  /// A component reads all candidates and writes those of its own reconcilers.
  private static func elections(of reconcilers: [any Reconciler]) -> [JSONValue] {
    read("/election/")
      + reconcilers.filter(\.electsLeader).flatMap { write("/election/\($0.name)/") }
  }

  static func document(of roles: [JSONValue]) -> Bytes {
    Bytes((["roles": .array(roles)] as JSONValue).text(.indented) + "\n")
  }

  static func role(_ name: String, _ permissions: [JSONValue]...) -> JSONValue {
    ["name": .string(name), "permissions": .array(permissions.flatMap(\.self))]
  }

  static func read(_ prefixes: String...) -> [JSONValue] {
    prefixes.map { ["key": .string($0), "prefix": true, "access": "read"] }
  }

  static func write(_ prefixes: String...) -> [JSONValue] {
    prefixes.map { ["key": .string($0), "prefix": true, "access": "readwrite"] }
  }
}

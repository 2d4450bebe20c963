import Base
import CommandKit
import Daemons
import JSON
import Objects
import ReconcilerKit
import Registry

/// The operations of the object commands, on the store or through the API; see `ClusterAccessMode`.
protocol ObjectClient: Sendable {
  /// The namespace in which `apply`, `delete` and `why` operate.
  var namespace: String { get }
  /// The namespace in which `get` and `plan` operate.
  var contextNamespace: String { get }

  func customResourceDefinitions() async throws -> ClusterView
  /// Returns the object, if it exists, and a revision at which it had that state.
  func read(_ key: ObjectKey) async throws -> (object: StoredObject?, revision: Int64)
  /// A nil namespace means all namespaces.
  func list(_ kind: Kind, in namespace: String?, skipsUnreadable: Bool) async throws -> (
    objects: [StoredObject], revision: Int64
  )
  /// Calls `onChange` with each object that changes or is deleted after the revision.
  func watch(
    _ kind: Kind, in namespace: String?, after revision: Int64, onChange: (StoredObject) -> Void
  ) async throws

  /// Validates all manifests, and then applies them in order.
  func apply(
    _ manifests: [Manifest], mode: ManifestApplyPlanner.Mode, fieldManager: String?,
    onApplied: (Manifest, ManifestApplyPlanner.ApplyResult) -> Void) async throws
  /// Requests the deletion. Returns the object's UID, or nil if the object does not exist.
  func delete(_ key: ObjectKey, options: DeleteOptions) async throws -> String?

  /// Returns the output of `keelson why`.
  func diagnose(_ object: StoredObject) async throws -> ObjectDiagnosis
  /// Returns the output of `keelson plan -o json`.
  func plan(_ request: ForecastRequest) async throws -> JSONValue
}

/// The explanation of an object's state.
struct ObjectDiagnosis {
  let sentence: String
  /// The scheduler's result for each node.
  let details: String
  /// Whether the explanation names the cause of a problem.
  let hasCause: Bool
}

extension ObjectClient {
  func object(_ key: ObjectKey) async throws -> StoredObject? { try await read(key).object }

  func objects(_ kind: Kind, in namespace: String?) async throws -> [StoredObject] {
    try await list(kind, in: namespace, skipsUnreadable: false).objects
  }

  /// Parses the operands that name resources and objects.
  func parseResourceArgument(_ operands: [String]) async throws -> ResourceArgument {
    let names = operands.first?.split(byte: ",") ?? []
    // Try the built-in kinds first, because CRDs can be megabytes long. The category `all` always
    // needs the CRDs, because it may include custom kinds.
    do throws(ResourceArgument.Failure) {
      if !names.contains("all") { return try ResourceArgument(operands) }
    } catch .unknown {
      // A CustomResourceDefinition may define the name.
    } catch {
      throw ObjectCommandError("error: \(error)")
    }
    let types = try await customResourceDefinitions().types
    do throws(ResourceArgument.Failure) {
      return try ResourceArgument(operands, types: types)
    } catch {
      throw ObjectCommandError("error: \(error)")
    }
  }
}

extension ResourceArgument {
  /// Returns the keys of the named objects. Cluster-scoped kinds ignore the namespace.
  func keys(in namespace: String) -> [ObjectKey] {
    objects.map {
      ObjectKey($0.kind, namespace: $0.kind.isNamespaced ? namespace : "", name: $0.name)
    }
  }
}

extension Duration {
  /// The polling interval after waiting for this long: a tenth of it, from 20 ms to 1 s.
  var pollInterval: Duration { min(max(self / 10, .milliseconds(20)), .seconds(1)) }
}

import Base
import Objects
public import ReconcilerKit
import Registry

/// Access to CustomResourceDefinitions. They can be megabytes long, so a command reads them only
/// for a kind that is not built in.
extension DirectObjectClient {
  public func readCRDs() async throws -> ClusterView {
    ClusterView(try await list(.customResourceDefinition, in: nil).objects)
  }

  /// Marks newly written definitions as established, unless a controller manager has already done
  /// so.
  func markEstablished(_ names: [String]) async throws {
    guard !names.isEmpty else { return }
    var view = try await readCRDs()
    for name in names {
      guard
        let transaction = ManifestApplyPlanner.crdEstablishmentTransaction(
          of: name, in: view, Self.makePlanContext())
      else {
        continue
      }
      _ = try await commit(transaction)
      let key = ObjectKey(.customResourceDefinition, name: name)
      if let established = try await object(key) { _ = view.put(established) }
    }
  }
}

import Base
import Objects
import ReconcilerKit
public import Registry

/// Definitions may be megabytes long, so a command reads them only when it meets a kind that is not
/// built in.
extension ObjectAccess {
  /// Returns a view of every CustomResourceDefinition.
  func definitions() async throws -> ClusterView {
    ClusterView(try await list(.customResourceDefinition, in: nil).objects)
  }

  /// Returns the objects that operands name.
  public func argument(_ operands: [String]) async throws -> ResourceArgument {
    let names = operands.first?.split(byte: ",") ?? []
    do throws(ResourceArgument.Failure) {
      // Custom kinds may be in the category `all`.
      if !names.contains("all") { return try ResourceArgument(operands) }
    } catch .unknown {
      // A definition may bring the name.
    } catch {
      throw ObjectFailure("error: \(error)")
    }
    let types = try await definitions().types
    do throws(ResourceArgument.Failure) {
      return try ResourceArgument(operands, types: types)
    } catch {
      throw ObjectFailure("error: \(error)")
    }
  }

  /// Establishes definitions that were just written. A controller manager may be quicker.
  func establish(_ names: [String]) async throws {
    guard !names.isEmpty else { return }
    var view = try await definitions()
    for name in names {
      guard let transaction = ManifestApply.establishTransaction(of: name, in: view, Self.context())
      else {
        continue
      }
      _ = try await commit(transaction)
      let key = ObjectKey(.customResourceDefinition, name: name)
      if let established = try await object(key) { _ = view.put(established) }
    }
  }
}

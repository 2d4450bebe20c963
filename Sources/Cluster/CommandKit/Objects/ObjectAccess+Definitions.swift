import Base
import Objects
import ReconcilerKit
public import Registry

/// Access to CustomResourceDefinitions. They can be megabytes long, so a command reads them only
/// for a kind that is not built in.
extension ObjectAccess {
  func definitions() async throws -> ClusterView {
    ClusterView(try await list(.customResourceDefinition, in: nil).objects)
  }

  /// Parses the operands that name resources and objects.
  public func argument(_ operands: [String]) async throws -> ResourceArgument {
    let names = operands.first?.split(byte: ",") ?? []
    do throws(ResourceArgument.Failure) {
      // Custom kinds may be in the category `all`.
      if !names.contains("all") { return try ResourceArgument(operands) }
    } catch .unknown {
      // A CustomResourceDefinition may define the name.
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

  /// Marks newly written definitions as established, unless a controller manager has already done
  /// so.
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

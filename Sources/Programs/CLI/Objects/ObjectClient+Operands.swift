import Base
import CommandKit
import Objects
import ReconcilerKit
import Registry

extension ObjectClient {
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

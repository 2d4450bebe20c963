import AddOnBundles
import Base
import ControllerRuntimeCore
import JSON
public import KubeClient
import KubeClientCore

extension APIClient {
  func perform(_ cleanup: AddOn.Cleanup) async throws {
    var cache = ControllerCache()
    for collection in cleanup.collections {
      do {
        cache.apply(.listed(try await list(collection.path)), to: collection)
      } catch {
        // An interrupted `disable` may have removed the object's CustomResourceDefinition.
        guard error.status == 404 else { throw error }
      }
    }
    for write in cleanup.writes(cache) { try await perform(write) }
  }

  /// Describes an object of any kind that would be lost if the namespace were deleted.
  public func describeRemainingObject(ofNamespace namespace: String) async throws -> String? {
    let groups = try await get("/apis")?["groups"]?.array ?? []
    let versions = ["v1"] + groups.compactMap { $0["preferredVersion"]?["groupVersion"]?.string }
    for root in versions.map(APIObjectReference.pathPrefix(of:)) {
      for resource in try await get(root)?["resources"]?.array ?? [] {
        guard let plural = resource["name"]?.string, let kind = resource["kind"]?.string,
          resource["namespaced"] == true,
          Set(resource["verbs"]?.array ?? []).isSuperset(of: ["list", "delete"])
        else { continue }
        let objects = try await list("\(root)/namespaces/\(namespace)/\(plural)")
        let remainingObject = objects.first { $0.blocksNamespaceRemoval(asKind: kind) }
        if let name = remainingObject?["metadata"]?["name"]?.string { return "the \(kind) \(name)" }
      }
    }
    return nil
  }
}

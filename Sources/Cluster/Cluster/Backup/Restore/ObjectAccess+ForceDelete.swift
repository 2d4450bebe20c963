import CommandKit
import Objects
import ReconcilerKit
import Registry

extension ObjectAccess {
  /// Deletes a pod without waiting for its node.
  func forceDelete(pod: StoredObject) async throws {
    let key = ObjectKey(.pod, namespace: pod.meta.namespace, name: pod.meta.name)
    while case let view = try await self.view(of: [key]), let current = view[key],
      current.meta.uid == pod.meta.uid
    {
      var context = ObjectAccess.context()
      let transaction = try registry.transaction(
        for: Step([.delete(current, DeleteOptions(graceSeconds: 0))]), in: view, context: &context)
      if try await commit(transaction) { break }
    }
  }
}

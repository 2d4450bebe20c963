import CommandKit
import Objects
import ReconcilerKit
import Registry

extension DirectObjectClient {
  /// With a grace period of 0, the deletion does not wait for the pod's node.
  func delete(pod: StoredObject, graceSeconds: Int64?) async throws {
    let key = ObjectKey(.pod, namespace: pod.meta.namespace, name: pod.meta.name)
    while case let view = try await self.readView(of: [key]), let current = view[key],
      current.meta.uid == pod.meta.uid
    {
      let options = DeleteOptions(gracePeriodSeconds: graceSeconds)
      if try await commit(WriteStep([.delete(current, options)]), in: view) { break }
    }
  }
}

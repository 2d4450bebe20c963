import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Schemas

/// Adds and removes informers for the API groups of custom resources.
///
/// A group's informer is added by the same call of `step` that delivers its first CRD. It stays at
/// revision 0 until it has listed, and so does `syncedRevision`, so no reconciler mistakes the
/// group for empty.
extension ControlComponent {
  /// Adds or removes a group's informer after a CRD was added, changed or deleted.
  mutating func updateGroupInformer(ofDefinition name: String) {
    guard let group = APIResourceRegistry.group(ofDefinition: name) else { return }
    switch (informerOfCollection[.group(group)], view.types.hasDefinitions(in: group)) {
    case (nil, true): addInformer(of: .group(group))
    case (let index?, false): removeInformer(index)
    case (nil, false), (_?, true): break
    }
  }

  private mutating func addInformer(of collection: KeyCollection) {
    let groupReaders = runners.indices.filter {
      runners[$0].reconciler.collections.contains(.customObjects)
    }
    guard !groupReaders.isEmpty else { return }
    let index = freeInformers.popLast() ?? informers.count
    if index == informers.count {
      collections.append(collection)
      informers.append(Informer(collection.prefix))
      readers.append(groupReaders)
      for reader in runners.indices { runners[reader].queue.addInformer() }
    } else {
      (collections[index], informers[index]) = (collection, Informer(collection.prefix))
    }
    informerOfCollection[collection] = index
    for reader in groupReaders { runners[reader].informers.append(index) }
    performInformerAction(index, informers[index].startListing())
  }

  private mutating func removeInformer(_ index: Int) {
    if let watch = informers[index].watch { emit(.store(.cancelWatch(watch))) }
    pendingCalls = pendingCalls.filter { $0.value != .list(index) }
    for object in Array(view.objects(in: collections[index])) { _ = view.remove(object.key) }
    view.unreadable = view.unreadable.filter { $0.key.collection != collections[index] }
    informerOfCollection[collections[index]] = nil
    informers[index].stopPermanently()
    freeInformers.append(index)
    for reader in runners.indices {
      runners[reader].informers.removeAll { $0 == index }
      runners[reader].queue.recordProgress(informer: index, to: informers[index].revision)
    }
  }
}

import Base
import JSON
import Objects
import ReconcilerKit

/// The free volumes, grouped by what a claim must match and sorted by capacity, so that the best
/// fit is found by binary search.
struct FreeVolumeIndex: ClusterViewIndex {
  /// The volumes of a class, or those of them that have one label.
  private struct Group: Hashable {
    let className: String
    var label: String?
  }

  /// The other fields of a volume that decide whether it satisfies a claim, except its capacity.
  private struct Features: Hashable {
    let attributesClassName: String?
    let volumeMode: String?
    let accessModes: [String]
  }

  private struct Entry {
    let capacity: Quantity
    let object: StoredObject
  }

  /// Each list is sorted by capacity and key, and is not empty.
  private var entries: [Group: [Features: [Entry]]] = [:]
  private var indexed: [StoreKey: StoredObject] = [:]

  init(_ view: ClusterView) {
    for object in view.members(of: .freeVolumes) { update(old: nil, new: object, in: view) }
  }

  mutating func update(old: StoredObject?, new: StoredObject?, in view: ClusterView) {
    guard let object = new ?? old, object.objectKey?.kind == .persistentVolume else { return }
    if let volume = PersistentVolume(indexed.removeValue(forKey: object.key)) {
      setMembership(of: volume, to: false)
    }
    guard let volume = PersistentVolume(new), volume.isFree, !volume.meta.isBeingDeleted else {
      return
    }
    indexed[object.key] = volume.object
    setMembership(of: volume, to: true)
  }

  private mutating func setMembership(of volume: PersistentVolume, to isMember: Bool) {
    let features = Features(
      attributesClassName: volume.spec.volumeAttributesClassName,
      volumeMode: volume.spec.volumeMode, accessModes: volume.spec.accessModes.sorted())
    let (capacity, object, className) = (volume.capacity, volume.object, volume.className)
    let labeled = volume.meta.labels.map { Group(className: className, label: "\($0)=\($1)") }
    for group in Set(labeled + [Group(className: className)]) {
      var list = entries[group]?.removeValue(forKey: features) ?? []
      let position = list.countLeading {
        $0.capacity == capacity ? $0.object.keyBytes < object.keyBytes : $0.capacity < capacity
      }
      if isMember {
        list.insert(Entry(capacity: capacity, object: object), at: position)
      } else if position < list.count {
        list.remove(at: position)
      }
      if !list.isEmpty { entries[group, default: [:]][features] = list }
      if entries[group]?.isEmpty == true { entries[group] = nil }
    }
  }

  /// Returns a volume with the best `fitRank` for the claim. `hash` chooses among equal volumes.
  func bestFit(for claim: VolumeClaim, hash: Int, in view: ClusterView) -> PersistentVolume? {
    let className = claim.className ?? ""
    let labels = claim.object.json["spec"]?["selector"]?["matchLabels"]?.object?.members ?? []
    let labeled = labels.compactMap { label in
      label.value.string.map { Group(className: className, label: "\(label.name)=\($0)") }
    }
    func size(_ group: Group) -> Int { entries[group]?.values.reduce(0) { $0 + $1.count } ?? 0 }
    let group = labeled.min { size($0) < size($1) } ?? Group(className: className)
    let fits = (entries[group] ?? [:]).values.compactMap {
      Self.smallestMatch(for: claim, among: $0, hash: hash, in: view)
    }
    return fits.min { $0.fitRank == $1.fitRank ? $0.name < $1.name : $0.fitRank < $1.fitRank }
  }

  private static func smallestMatch(
    for claim: VolumeClaim, among list: [Entry], hash: Int, in view: ClusterView
  ) -> PersistentVolume? {
    // If the largest volume does not satisfy the claim, no other volume in the list does.
    view.addToScannedObjectCount(1)
    guard let largest = PersistentVolume(list.last?.object),
      largest.mismatchMessage(with: claim) == nil
    else { return nil }
    let request = claim.request
    var start = list.countLeading { $0.capacity < request }
    while start < list.count {
      let capacity = list[start].capacity
      let tiedCount = list.countLeading { $0.capacity <= capacity } - start
      for offset in 0..<tiedCount {
        view.addToScannedObjectCount(1)
        // The volume is read from the cache, because the index misses quarantined changes.
        let key = list[start + (hash + offset) % tiedCount].object.key
        if let volume = PersistentVolume(view[key]), volume.isFree,
          !claim.matchingVolumes(among: [volume]).isEmpty
        {
          return volume
        }
      }
      start += tiedCount
    }
    return nil
  }
}

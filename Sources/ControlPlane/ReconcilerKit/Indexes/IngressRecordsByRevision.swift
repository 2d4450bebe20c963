import Base
import Objects

/// The ingress records of each node, sorted by the revision of their last change and by key.
struct IngressRecordsByRevision: Sendable {
  private var byNode: [String: [StoredObject]] = [:]

  mutating func update(from old: StoredObject?, to new: StoredObject?) {
    guard case .desiredIngress(let node, _)? = (new ?? old)?.key else { return }
    var records = byNode.removeValue(forKey: node) ?? []
    func position(of record: StoredObject) -> Int {
      records.countLeading {
        $0.modRevision == record.modRevision
          ? $0.keyBytes < record.keyBytes : $0.modRevision < record.modRevision
      }
    }
    if let index = old.map(position), index < records.count { records.remove(at: index) }
    if let new {
      let index = position(of: new)
      records.insert(new, at: index)
    }
    if !records.isEmpty { byNode[node] = records }
  }

  func hasRecords(onNode node: String) -> Bool { byNode[node] != nil }

  func records(onNode node: String, changedAfter revision: Int64) -> ArraySlice<StoredObject> {
    let records = byNode[node] ?? []
    return records.dropFirst(records.countLeading { $0.modRevision <= revision })
  }
}

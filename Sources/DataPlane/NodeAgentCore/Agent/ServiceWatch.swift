import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel
import Objects

/// The node's copy of the Services of one namespace, for pods whose Service links have a wildcard.
struct ServiceWatch: Sendable {
  /// A desired pod that is not stored on the node yet.
  struct WaitingPod: Sendable {
    let revision: Int64
    let json: JSONObject
    /// The revision that the informer must reach before this pod's Service links are expanded.
    let requiredRevision: Int64
  }

  var informer: Informer
  var pendingList: StoreCallID?
  /// The waiting pods, by UID.
  var waiting: [String: WaitingPod] = [:]
  /// The UIDs of the pods that use the watch. It stays open while any of them exists, so that later
  /// pods can reuse it.
  var users: Set<String> = []
  private var entries: [String: JSONValue] = [:]

  init(namespace: String) {
    informer = Informer(ServiceLinks.keyPrefix(of: namespace))
  }

  mutating func replaceAll(with records: [KeyValue]) {
    entries = [:]
    for record in records { updateRecord(record.key, to: record.value) }
  }

  /// Updates one Service. A value that cannot be decoded counts as a deletion.
  mutating func updateRecord(_ key: Bytes, to value: Bytes?) {
    guard case .service(let service)? = NetworkRecordKey(key) else { return }
    entries[service.name] = nil
    guard let value,
      case .service(_, let record?)? = try? NetworkChange(key: .service(service), value: value)
    else { return }
    entries[service.name] = ServiceLinks.linkEntry(record)
  }

  /// Removes the waiting pods whose required revision has been reached, and returns their specs
  /// with the Service links expanded.
  mutating func takePodsWithServiceLinks() -> [(uid: String, file: StoredPodSpec)] {
    guard informer.isListed else { return [] }
    let ready = waiting.filter { $0.value.requiredRevision <= informer.revision }.sorted {
      $0.key < $1.key
    }
    return ready.map { uid, pod in
      waiting[uid] = nil
      var json = pod.json
      json.editMember(ServiceLinks.member) { links in
        links[ServiceLinks.wildcard] = nil
        for name in entries.keys.sorted() { links[name] = entries[name] }
      }
      return (uid, StoredPodSpec(revision: pod.revision, value: json.bytes))
    }
  }
}

public import EtcdAPI
import Objects
public import ReconcilerKit

extension ObjectTransaction {
  /// Returns the Txn request, without a fence. Events are attached to `eventLease`, or to no lease
  /// if it is 0.
  public func txnRequest(eventLease: Int64) -> TxnRequest {
    var request = TxnRequest()
    request.compare = compares.map { expected in
      switch expected.revision {
      case .modified(let revision):
        Compare(target: .mod, key: expected.key, targetUnion: .modRevision(revision))
      case .created(let revision):
        Compare(target: .create, key: expected.key, targetUnion: .createRevision(revision))
      }
    }
    request.success = writes.map { write in
      switch write {
      case .put(let key, let value):
        RequestOp(request: .put(PutRequest(key: key.bytes, value: value)))
      case .putEvent(let key, let value):
        RequestOp(request: .put(PutRequest(key: key.bytes, value: value, lease: eventLease)))
      case .delete(let key): RequestOp(request: .deleteRange(DeleteRangeRequest(key: key.bytes)))
      }
    }
    return request
  }
}

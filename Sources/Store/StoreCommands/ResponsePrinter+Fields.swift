import Base
import EtcdAPI

/// The `fields` format: one `"Name" : value` per line, with strings quoted as in Go.
extension ResponsePrinter {
  func renderFields(_ response: RangeResponse, into out: inout ByteBuffer) {
    renderHeader(response.header, into: &out)
    for kv in response.kvs { renderFields(kv, prefix: "", into: &out) }
    renderField("More", response.more, into: &out)
    renderField("Count", response.count, into: &out)
  }

  func renderFields(_ response: PutResponse, into out: inout ByteBuffer) {
    renderHeader(response.header, into: &out)
    if let kv = response.prevKv { renderFields(kv, prefix: "Prev", into: &out) }
  }

  func renderFields(_ response: DeleteRangeResponse, into out: inout ByteBuffer) {
    renderHeader(response.header, into: &out)
    renderField("Deleted", response.deleted, into: &out)
    for kv in response.prevKvs { renderFields(kv, prefix: "Prev", into: &out) }
  }

  func renderFields(_ response: TxnResponse, into out: inout ByteBuffer) {
    renderHeader(response.header, into: &out)
    renderField("Succeeded", response.succeeded, into: &out)
    for operation in response.responses {
      switch operation.response {
      case .range(let response): renderFields(response, into: &out)
      case .put(let response): renderFields(response, into: &out)
      case .deleteRange(let response): renderFields(response, into: &out)
      case .txn(let response): renderFields(response, into: &out)
      case nil: break
      }
    }
  }

  func renderFields(_ batch: WatchBatch, into out: inout ByteBuffer) {
    renderHeader(batch.header, into: &out)
    for event in batch.events {
      renderField("Type", event.type.goText, into: &out)
      if let kv = event.prevKv { renderFields(kv, prefix: "Prev", into: &out) }
      if let kv = event.kv { renderFields(kv, prefix: "", into: &out) }
    }
  }

  func renderHeader(_ header: ResponseHeader?, into out: inout ByteBuffer) {
    let header = header ?? ResponseHeader()
    renderField("ClusterID", header.clusterID, into: &out)
    renderField("MemberID", header.memberID, into: &out)
    renderField("Revision", header.revision, into: &out)
    renderField("RaftTerm", header.raftTerm, into: &out)
  }

  private func renderFields(_ kv: KeyValue, prefix: String, into out: inout ByteBuffer) {
    renderField("\(prefix)Key", GoStringFormatting.quoted(kv.key), into: &out)
    renderField("\(prefix)CreateRevision", kv.createRevision, into: &out)
    renderField("\(prefix)ModRevision", kv.modRevision, into: &out)
    renderField("\(prefix)Version", kv.version, into: &out)
    renderField("\(prefix)Value", GoStringFormatting.quoted(kv.value), into: &out)
    renderField("\(prefix)Lease", kv.lease, into: &out)
  }

  func renderField(
    _ name: String, _ value: some CustomStringConvertible, into out: inout ByteBuffer
  ) {
    out.writeLine("\"\(name)\" : \(value)")
  }
}

import Base
import EtcdAPI
import KVStore

/// The pending Hash and HashKV calls. They are computed in order, a part in each
/// `StoreMember.step`.
struct HashRequestsInProgress {
  private var hashes = Deque<(origin: RequestOrigin, reading: IncrementalHash)>()

  var count: Int { hashes.count }

  mutating func add(_ reading: IncrementalHash, for origin: RequestOrigin) {
    hashes.append((origin, reading))
  }

  mutating func continueHashing(
    bytesMax: Int, header: ResponseHeader, into output: inout MemberStepOutput
  ) {
    guard var hash = hashes.popFirst() else { return }
    hash.reading.hashNextSegments(bytesMax: bytesMax)
    guard hash.reading.isFinished else { return hashes.prepend(hash) }
    let start = output.reply.buffer.count
    hash.reading.writeResponse(header: header, into: &output.reply.buffer)
    output.respond(to: hash.origin, from: start)
  }

  mutating func cancelHash(_ origin: RequestOrigin) {
    for _ in 0..<hashes.count {
      if let hash = hashes.popFirst(), hash.origin != origin { hashes.append(hash) }
    }
  }
}

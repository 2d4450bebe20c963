import Base
import EtcdAPI
import KVStore

/// A hash that a client is waiting for. Hashes are computed sequentially, one slice per step.
struct OpenHash {
  let origin: RequestOrigin
  var reading: IncrementalHash
}

extension StoreMember {
  mutating func continueHashes() {
    guard var hash = hashes.popFirst() else { return }
    hash.reading.advance(bytesMax: configuration.limits.readBytesPerStep)
    guard hash.reading.isFinished else { return hashes.prepend(hash) }
    let start = output.reply.buffer.count
    hash.reading.write(header: header, into: &output.reply.buffer)
    output.respond(to: hash.origin, from: start)
  }

  mutating func abandonHash(of origin: RequestOrigin) {
    for _ in 0..<hashes.count {
      if let hash = hashes.popFirst(), hash.origin != origin { hashes.append(hash) }
    }
  }
}

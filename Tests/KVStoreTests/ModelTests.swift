import Base
import EtcdAPI
import KVStore
import Protobuf
import Testing

/// Runs thousands of seeded steps against `Model`: writes, reads at old revisions, incremental
/// compactions, leases, watches that start in the past, fall behind and catch up, and restarts from
/// checkpoints.
@Suite struct `The key space compared with a reference model` {
  @Test(arguments: UInt64(1)...6)
  func `random operations give the same results as the reference model`(seed: UInt64) throws {
    var run = ModelRun(seed: seed)
    for step in 0..<900 { try run.step(step) }
    try run.compareAllRevisions()
    #expect(run.eventsSeen > 50 && run.expiries > 0)
  }
}

@Suite struct `An incremental range read` {
  @Test(arguments: UInt64(1)...10)
  func `an incremental range read does not see writes made after its start`(
    seed: UInt64
  ) throws {
    var random = PRNG(seed: seed)
    let store = Store(segmentBytes: 1024)
    for number in 0..<120 { try store.put(Bytes("k\(number % 60)"), Bytes("v\(number)")) }
    for _ in 0..<12 {
      let request = RangeRequest(
        key: "k1", rangeEnd: ["k4", "\0", "k55"][random.randomBelow(3)],
        limit: Int64([0, 0, 7][random.randomBelow(3)]),
        revision: random.randomBelow(2) == 0
          ? 0 : max(store.space.compactRevision, store.space.revision - 2),
        keysOnly: random.randomBelow(4) == 0)
      let expected = try store.range(request)
      var reading = try store.space.startRangeRead(request, identity: nil, header: Store.header)
      while !reading.isFinished {
        store.space.continueRangeRead(&reading, keysMax: 1 + random.randomBelow(9))
        try store.put(Bytes("k\(random.randomBelow(70))"), "new")
        try store.delete(Bytes("k\(random.randomBelow(70))"))
        if random.randomBelow(4) == 0 { try store.compact(store.space.revision) }
        store.finishCompaction()
      }
      var (response, buffer) = (reading.response, ByteBuffer())
      while !response.isWritten {
        response.writeNextPart(bytesMax: 1 + random.randomBelow(200), into: &buffer)
      }
      #expect(buffer.count == response.byteCount)
      #expect(try RangeResponse(decoding: buffer.take()) == expected)
    }
    let request = RangeRequest(key: "k", rangeEnd: "l")
    let reading = try store.space.startRangeRead(request, identity: nil, header: Store.header)
    try store.put("k1")
    try store.compact(store.space.revision)
    let isHeld = !store.space.isCompacting
    store.space.cancelRangeRead(reading)
    let isFree = store.space.isCompacting
    #expect(isHeld && isFree)
  }
}

private struct ModelWatch {
  let stream: UInt64
  let id: Int64
  let start: Bytes
  let end: Bytes
  let wantsPrevious: Bool
  let skipsDeletes: Bool
  var next: Int64
  var isUnsynced: Bool
}

private struct ModelRun {
  var random: PRNG
  var store = Store(segmentBytes: 1024)
  var model = Model()
  var leases: [Int64: UInt64] = [:]
  var watches: [ModelWatch] = []
  var congested: Set<UInt64> = []
  var nextIDs: [UInt64: Int64] = [:]
  var eventsSeen = 0
  var cancellations = 0
  var expiries = 0

  init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  static let keys: [Bytes] = [
    "a", "a/1", "a/2", "a/22", "b", "b/x", "b/y", "c", "\0", "a\0",
  ]

  mutating func key() -> Bytes { Self.keys[random.randomBelow(Self.keys.count)] }

  mutating func end() -> Bytes {
    (["", "", "\0", "b", "a0", "c"] as [Bytes])[random.randomBelow(6)]
  }

  mutating func step(_ step: Int) throws {
    switch random.randomBelow(24) {
    case 0..<9: try put(Bytes("v\(step)"))
    case 9..<11: try delete()
    case 11..<13: try transaction(step)
    case 13..<15: try range()
    case 15: try compact()
    case 16: try lease()
    case 17: try expire()
    case 18: try watch()
    case 19: cancelWatch()
    case 20: congest()
    case 21: if step % 5 == 0 { try restart() }
    default:
      store.space.continueCompaction(
        bytesMax: 1 << random.randomBelow(12), leavesHoles: random.randomBelow(4) > 0)
    }
    if random.randomBelow(3) > 0 { try pump() }
    #expect(store.space.revision == model.revision)
  }

  mutating func put(_ value: Bytes) throws {
    let key = self.key()
    let held = leases.keys.sorted()
    let lease = held.isEmpty || random.randomBelow(3) > 0 ? 0 : held[random.randomBelow(held.count)]
    let previous = model.value(key, at: model.revision)
    let response = try store.put(key, value, lease: lease, prevKv: true)
    model.put(key, value, lease: lease)
    #expect(response.prevKv == previous && response.header?.revision == model.revision)
  }

  mutating func delete() throws {
    let (start, end) = (key(), self.end())
    let previous = model.values(start, end, at: model.revision)
    let response = try store.delete(start, end, prevKv: true)
    #expect(model.delete(start, end) == previous.count)
    #expect(response.prevKvs == previous && response.deleted == Int64(previous.count))
  }

  mutating func transaction(_ step: Int) throws {
    let (tested, put, deleted) = (key(), key(), key())
    let version = Int64(random.randomBelow(3))
    let compare = Compare(
      result: .equal, target: .version, key: tested, targetUnion: .version(version))
    let operations = [
      RequestOp(request: .put(PutRequest(key: put, value: Bytes("t\(step)")))),
      RequestOp(request: .range(RangeRequest(key: "\0", rangeEnd: "\0"))),
      RequestOp(request: .deleteRange(DeleteRangeRequest(key: deleted))),
    ]
    let nested = TxnRequest(success: [operations[2]])
    let request = TxnRequest(
      compare: [compare], success: put == deleted ? [operations[0], operations[1]] : operations,
      failure: [RequestOp(request: .txn(nested))])
    let succeeded = (model.value(tested, at: model.revision)?.version ?? 0) == version
    let response = try store.transaction(request)
    #expect(response.succeeded == succeeded)
    let main = model.revision + 1
    if succeeded {
      model.put(put, Bytes("t\(step)"), in: main)
      let seen = model.values("\0", "\0", at: main)
      guard case .range(let range)? = response.responses[1].response else {
        Issue.record("no range in the answer")
        return
      }
      #expect(range.kvs == seen)
      if put != deleted { _ = model.delete(deleted, "", in: main) }
    } else {
      _ = model.delete(deleted, "", in: main)
    }
    #expect(response.header?.revision == model.revision)
  }

  mutating func range() throws {
    let (start, end) = (key(), self.end())
    let revision = max(0, model.revision - Int64(random.randomBelow(20)))
    let limit = Int64(random.randomBelow(4))
    let request = RangeRequest(
      key: start, rangeEnd: end, limit: limit, revision: revision,
      countOnly: random.randomBelow(5) == 0)
    if revision > 0 && revision < model.compacted {
      #expect(throws: KVError.compacted) { try store.range(request) }
      return
    }
    let values = model.values(start, end, at: revision == 0 ? model.revision : revision)
    let response = try store.range(request)
    #expect(response.count == Int64(values.count))
    guard !request.countOnly else { return }
    #expect(response.kvs == (limit == 0 ? values : Array(values.prefix(Int(limit)))))
    #expect(response.more == (limit > 0 && values.count > limit))
  }

  mutating func compact() throws {
    guard random.randomBelow(2) == 0 else { return }
    let revision = max(1, model.revision - Int64(random.randomBelow(40)))
    if revision <= model.compacted {
      #expect(throws: KVError.compacted) { try store.compact(revision) }
      return
    }
    try store.compact(revision)
    model.compacted = revision
  }

  mutating func lease() throws {
    let id = Int64(1 + random.randomBelow(4))
    if leases[id] == nil {
      let ttl = Int64(2 + random.randomBelow(20))
      try store.grant(id, ttl: ttl)
      leases[id] = store.time + UInt64(ttl) * 1000
    } else if random.randomBelow(2) == 0 {
      let response = try store.renew(id)
      leases[id] = store.time + UInt64(response.ttl) * 1000
    } else {
      let keys = model.keys(of: id)
      #expect(try store.timeToLive(id, keys: true).keys == keys)
      try store.revoke(id)
      if !keys.isEmpty { model.delete(keys: keys) }
      leases[id] = nil
    }
  }

  mutating func expire() throws {
    store.advanceTime(seconds: UInt64(random.randomBelow(6)))
    let ended = leases.filter { $0.value < store.time }.sorted {
      ($0.value, $0.key) < ($1.value, $1.key)
    }
    for (id, _) in ended {
      let keys = model.keys(of: id)
      if !keys.isEmpty { model.delete(keys: keys) }
      leases[id] = nil
      expiries += 1
    }
    #expect(store.space.leaseCount == leases.count)
  }

  // MARK: Watches

  mutating func watch() throws {
    guard watches.count < 12 else { return }
    let stream = UInt64(1 + random.randomBelow(3))
    let start =
      random.randomBelow(2) == 0 ? 0 : max(1, model.revision - 10 + Int64(random.randomBelow(14)))
    let create = WatchCreateRequest(
      key: key(), rangeEnd: end(), startRevision: start,
      filters: random.randomBelow(4) == 0 ? [.nodelete] : [], prevKv: random.randomBelow(2) == 0)
    try pump()
    store.watch(create, stream: stream)
    let responses = store.takeResponses()[stream] ?? []
    guard model.contains(create.key, create.rangeEnd, create.key) else {
      #expect(responses.map(\.cancelReason) == ["mvcc: watcher range is empty"])
      return
    }
    let id = nextIDs[stream, default: 0]
    nextIDs[stream] = id + 1
    #expect(responses.first?.created == true && responses.first?.watchID == id)
    if start > 0 && start < model.compacted {
      #expect(responses.count == 2 && responses.last?.compactRevision == model.compacted)
      #expect(responses.last?.canceled == true && responses.last?.header?.revision == 0)
      cancellations += 1
      return
    }
    watches.append(
      ModelWatch(
        stream: stream, id: id, start: create.key, end: create.rangeEnd,
        wantsPrevious: create.prevKv, skipsDeletes: !create.filters.isEmpty,
        next: start == 0 ? model.revision + 1 : start,
        isUnsynced: start > 0 && start <= model.revision))
  }

  mutating func cancelWatch() {
    guard random.randomBelow(3) == 0, !watches.isEmpty else { return }
    let watch = watches.remove(at: random.randomBelow(watches.count))
    store.send(.cancel(WatchCancelRequest(watchID: watch.id)), stream: watch.stream)
    let responses = store.takeResponses()[watch.stream] ?? []
    #expect(responses.count == 1 && responses.first?.canceled == true)
  }

  mutating func congest() {
    let stream = UInt64(1 + random.randomBelow(3))
    guard nextIDs[stream] != nil else { return }
    if congested.remove(stream) == nil { congested.insert(stream) }
    store.space.setCongested(stream: stream, congested.contains(stream))
  }

  /// Pumps, and checks that each watch received exactly the expected events.
  mutating func pump() throws {
    let responses = store.pump(bytesMax: 64 + random.randomBelow(4096))
    var kept: [ModelWatch] = []
    for var watch in watches {
      let own = (responses[watch.stream] ?? []).filter { $0.watchID == watch.id }
      var expected = model.events(watch.start, watch.end, from: watch.next)
      if watch.skipsDeletes { expected.removeAll { $0.type == .delete } }
      if congested.contains(watch.stream) {
        #expect(own.isEmpty)
        if !watch.isUnsynced, let first = expected.first?.kv?.modRevision {
          watch.isUnsynced = true
          watch.next = first
        } else if !watch.isUnsynced {
          watch.next = max(watch.next, model.revision + 1)
        }
        kept.append(watch)
        continue
      }
      if watch.isUnsynced && watch.next < model.compacted {
        #expect(own.count == 1 && own.first?.compactRevision == model.compacted)
        cancellations += 1
        continue
      }
      if !watch.wantsPrevious {
        for position in expected.indices { expected[position].prevKv = nil }
      }
      #expect(own.flatMap(\.events) == expected)
      eventsSeen += expected.count
      checkRevisionsNotSplit(own)
      watch.next = max(watch.next, model.revision + 1)
      watch.isUnsynced = false
      kept.append(watch)
    }
    watches = kept
  }

  /// Checks that no revision is split over two responses, and that no header is older than its
  /// events.
  private func checkRevisionsNotSplit(_ responses: [WatchResponse]) {
    var last: Int64 = 0
    for response in responses {
      let revisions = response.events.compactMap { $0.kv?.modRevision }
      #expect(revisions == revisions.sorted() && (revisions.first ?? .max) > last)
      last = revisions.last ?? last
      #expect((response.header?.revision ?? 0) >= last)
    }
  }

  // MARK: Restart

  /// Restarts from a checkpoint, which must restore the same state, and transfers the watches to
  /// it.
  mutating func restart() throws {
    let checkpoint = store.space.makeCheckpoint()
    var restoration = try KeySpaceRestorer(
      manifest: checkpoint.manifest, configuration: KeySpaceConfiguration(segmentBytes: 1024))
    while let id = restoration.next {
      let segment = store.space.copyOfSegment(id)
      try restoration.addSegment(#require(segment))
    }
    var restored = try restoration.buildKeySpace()
    let again = restored.makeCheckpoint()
    #expect(again == checkpoint)
    let hashes = (try restored.hash(at: 0), try store.space.hash(at: 0))
    #expect(hashes.0 == hashes.1)
    restored.takeOverWatches(of: &store.space)
    store.space = restored
    let watcherCount = store.space.watcherCount
    #expect(watches.count == watcherCount)
    for position in watches.indices where !watches[position].isUnsynced {
      watches[position].isUnsynced = watches[position].next <= model.revision
    }
  }

  func compareAllRevisions() throws {
    store.finishCompaction()
    for revision in max(1, model.compacted)...model.revision {
      let response = try store.range("\0", "\0", revision: revision)
      #expect(response.kvs == model.values("\0", "\0", at: revision))
    }
  }
}

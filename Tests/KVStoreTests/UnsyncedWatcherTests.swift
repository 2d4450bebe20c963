import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `Unsynced watchers` {
  /// Pumps until no work is left, and returns the number of pumps.
  private func pumps(of store: Store) -> Int {
    var count = 1
    while store.pumpOnce() { count += 1 }
    return count
  }

  /// A pump reads 32,768 records. Separate scans for each watcher would take 600 pumps.
  @Test(arguments: [1, 1000] as [UInt64])
  func `a thousand watchers share their scans of the log`(streams: UInt64) throws {
    let store = Store()
    for number in 0..<20_000 { try store.put(Bytes("/\(number % 1000)/pod"), "x") }
    for node in 0..<UInt64(1000) {
      let request = WatchCreateRequest(
        key: Bytes("/\(node)/"), rangeEnd: Bytes("/\(node)0"), startRevision: 2)
      store.watch(request, stream: node % streams)
    }
    #expect(pumps(of: store) < 10)
    #expect(store.takeResponses().values.joined().map(\.events.count).reduce(0, +) == 20_000)
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func `each watcher receives its events once and in order, even in shared scans`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    let store = Store()
    var history: [(key: Bytes, revision: Int64, isDelete: Bool)] = []
    var received: [Int64: [Int64]] = [:]
    var requests: [WatchCreateRequest] = []
    func key(_ number: Int) -> Bytes { Bytes("k\(1000 + number)") }
    func write(_ count: Int) throws {
      for _ in 0..<count {
        let (key, before) = (key(random.randomBelow(400)), store.space.revision)
        let isDelete = random.randomBelow(5) == 0
        let size = random.randomBelow(500) == 0 ? 200_000 : 10
        if isDelete {
          try store.delete(key)
        } else {
          try store.put(key, Bytes([UInt8](repeating: 1, count: size)))
        }
        if store.space.revision > before { history.append((key, before + 1, isDelete)) }
      }
    }
    func record(_ responses: [UInt64: [WatchResponse]]) {
      for response in responses.values.joined() {
        received[response.watchID, default: []] += response.events.map { $0.kv?.modRevision ?? 0 }
      }
    }
    try write(6000)
    for _ in 0..<40 {
      for _ in 0..<5 {
        let (first, width) = (random.randomBelow(400), [0, 0, 2, 5, 400][random.randomBelow(5)])
        var request = WatchCreateRequest(
          key: key(first), rangeEnd: width == 0 ? "" : key(first + width))
        request.startRevision = Int64(2 + random.randomBelow(history.count))
        request.watchID = Int64(requests.count + 1)
        request.prevKv = random.randomBelow(2) == 0
        request.filters = random.randomBelow(4) == 0 ? [.nodelete] : []
        requests.append(request)
        store.watch(request, stream: UInt64(random.randomBelow(8)))
      }
      store.space.setCongested(stream: UInt64(random.randomBelow(8)), random.randomBelow(2) == 0)
      try write(random.randomBelow(200))
      _ = store.pumpOnce(bytesMax: 1 << (10 + random.randomBelow(11)))
      record(store.takeResponses())
    }
    for stream in 0..<UInt64(8) { store.space.setCongested(stream: stream, false) }
    record(store.pump())
    try write(500)
    record(store.pump())
    for request in requests {
      let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
      let expected = history.filter {
        $0.revision >= request.startRevision && range.contains($0.key)
          && (!$0.isDelete || request.filters.isEmpty)
      }
      #expect(received[request.watchID] == expected.map(\.revision), "watch \(request.watchID)")
    }
  }
}

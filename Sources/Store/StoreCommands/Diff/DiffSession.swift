import Base
import EtcdAPI
import StoreClient

/// One run of `store diff`: it reads and watches the keys of one target.
struct DiffSession {
  private let client: StoreClient
  private let console: CommandConsole
  private var state: DiffState

  /// Receives the rows that have changed, and returns whether to continue.
  typealias Handler = ([DiffState.Update]) throws(CommandFailure) -> Bool

  private static let pageKeys: Int64 = 500
  /// The maximum reads per transaction. It is within etcd's operation limit, and a multiple of 2
  /// and 3 so that the two or three keys of one row are read together.
  private static let readsMax = 126

  init(_ target: DiffTarget, client: StoreClient, console: CommandConsole) {
    (self.client, self.console, state) = (client, console, DiffState(target))
  }

  mutating func readRows() async throws(CommandFailure) -> (rows: [DiffRow], revision: Int64) {
    let (entries, revision) = try await readInitialState()
    return (state.replace(with: entries).map(\.row), revision)
  }

  /// Passes all rows to `handler`, and then each change.
  mutating func watch(_ handler: Handler) async throws(CommandFailure) {
    let (rows, revision) = try await readRows()
    var failure: CommandFailure?
    func handle(_ updates: [DiffState.Update]) -> Bool {
      do throws(CommandFailure) { return try handler(updates) } catch { failure = error }
      return false
    }
    do throws(StoreError) {
      if handle(rows.map { ($0, nil) }) { try await watchWithRecovery(after: revision, handle) }
    } catch {
      throw CommandFailure(error)
    }
    if let failure { throw failure }
  }

  // MARK: - Reading

  private typealias Listing = (entries: [KeyValue], revision: Int64)

  private func readInitialState() async throws(CommandFailure) -> Listing {
    let unknown: Bytes
    do throws(StoreError) {
      let result = try await readAllPrefixes()
      guard case .node(let name) = state.target, result.entries.isEmpty,
        try await !hasNodeObject(name)
      else { return result }
      unknown = name
    } catch {
      throw CommandFailure(error)
    }
    throw CommandFailure(
      .error, "node \(GoStringFormatting.quoted(unknown)) not found",
      hint: "'keelson store diff' without arguments shows all nodes.")
  }

  /// Reads all prefixes in pages, at the revision of the first response.
  private func readAllPrefixes() async throws(StoreError) -> Listing {
    var entries: [KeyValue] = []
    var revision: Int64 = 0
    for prefix in state.target.prefixes {
      var request = RangeRequest(prefix: prefix)
      request.limit = Self.pageKeys
      while true {
        request.revision = revision
        let page = try await client.range(request)
        if revision == 0 { revision = page.header?.revision ?? 0 }
        entries += page.kvs
        guard page.more, let last = page.kvs.last else { break }
        request.key = Bytes(last.key.array + [0])
      }
    }
    return (entries, revision)
  }

  private func hasNodeObject(_ name: Bytes) async throws(StoreError) -> Bool {
    do {
      return try await client.get(Bytes(joining: ["/registry/nodes/", name])) != nil
    } catch {
      // A node's own certificate has no permission to read Node objects.
      guard error == .status(.permissionDenied) else { throw error }
      return false
    }
  }

  // MARK: - Watching

  /// Reads everything again after a compaction or an outage, and reports what changed meanwhile.
  private mutating func watchWithRecovery(
    after first: Int64, _ handle: ([DiffState.Update]) -> Bool
  ) async throws(StoreError) {
    var revision: Int64? = first
    while true {
      do throws(StoreError) {
        if let revision { return try await watchChanges(after: revision, handle) }
        let (entries, current) = try await readAllPrefixes()
        guard handle(state.replace(with: entries)) else { return }
        revision = current
      } catch {
        revision = nil
        if case .compacted = error { continue }
        if error == .status(.compacted) { continue }
        guard case .timedOut = error else { throw error }
        console.writeError(Bytes("Warning: \(error); retrying\n"))
      }
    }
  }

  private mutating func watchChanges(after revision: Int64, _ handle: ([DiffState.Update]) -> Bool)
    async throws(StoreError)
  {
    let (batches, sink) = AsyncStream.makeStream(of: Result<WatchBatch, StoreError>.self)
    let watches = state.target.prefixes.map { prefix in
      var request = WatchCreateRequest(prefix: prefix, startRevision: revision + 1)
      // Progress notifications let an idle watch resume after a compaction.
      request.progressNotify = true
      return client.watch(request)
    }
    let readers = watches.map { watch in Task { await Self.forward(watch, to: sink) } }
    defer { for reader in readers { reader.cancel() } }
    for await batch in batches {
      var changes: [DiffState.Change] = try batch.get().events.compactMap { event in
        event.kv.map { ($0.key, event.type == .delete ? nil : $0) }
      }
      if watches.count > 1 {
        // In batch mode, input keys are not read again, because they share one output key.
        let isInput = { [target = state.target] (key: Bytes) in
          target.isBatch && key.hasPrefix(target.prefixes[0])
        }
        let pairs = try await readKeyPairs(of: changes.map(\.key)).filter { !isInput($0.key) }
        changes = changes.filter { isInput($0.key) } + pairs
      }
      guard handle(state.apply(changes)) else { return }
    }
    throw .cancelled
  }

  private static func forward(
    _ watch: StoreWatch, to sink: AsyncStream<Result<WatchBatch, StoreError>>.Continuation
  ) async {
    var batches = watch.makeAsyncIterator()
    do throws(StoreError) {
      while let batch = try await batches.next() { sink.yield(.success(batch)) }
    } catch {
      sink.yield(.failure(error))
    }
    sink.finish()
  }

  /// Two watches deliver their events in any order relative to each other. Both keys of a changed
  /// row are therefore read in one transaction, so that the row shows a state that existed.
  private func readKeyPairs(of changed: [Bytes]) async throws(StoreError) -> [DiffState.Change] {
    let groups = Set(changed.compactMap { state.target.groupAndName(of: $0)?.group }).sorted()
    let keys = groups.flatMap { group in state.target.prefixes.map { Bytes(joining: [$0, group]) } }
    var changes: [DiffState.Change] = []
    for start in stride(from: 0, to: keys.count, by: Self.readsMax) {
      let part = keys[start...].prefix(Self.readsMax)
      let reads = part.map { RequestOp(request: .range(RangeRequest(key: $0))) }
      for (key, response) in zip(part, try await client.txn(TxnRequest(success: reads)).responses) {
        if case .range(let range)? = response.response { changes.append((key, range.kvs.first)) }
      }
    }
    return changes
  }
}

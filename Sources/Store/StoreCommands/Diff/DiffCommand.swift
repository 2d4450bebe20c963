import Base
import EtcdAPI
import KeelsonReconcilerCore
import StoreClient

extension StoreCommand {
  static let diff = StoreCommand(
    "diff", operands: "[<node> | <desired prefix> <actual prefix>]",
    summary: "Compare desired and actual state of nodes, or two key prefixes.",
    flags: {
      $0.declare(
        "watch", .boolean,
        help: "keep running after the comparison, and print each row that changes")
    }
  ) { (values, session) async throws(CommandFailure) in
    var target = try DiffTarget(operands: values.operands.map(ArgumentEncoding.decode))
    let format = session.printer.style.format
    guard format != .fields, format != .protobuf else { throw format.unsupported }
    if case .prefixes(let desired, let actual, _) = target {
      let reconciler = try await session.withClient { (client) async throws(StoreError) in
        try await client.findReconciler(desired: desired, actual: actual)
      }
      if let reconciler, reconciler.actual != actual {
        throw CommandFailure(
          .badArguments, "every host has its own actual keys under \(actual.printable)",
          hint: "compare one host by passing \(actual.printable)HOST/ as the actual prefix")
      }
      target = .prefixes(desired: desired, actual: actual, reconciler: reconciler)
    }
    var run = DiffSession(
      client: try session.makeClient(), console: session.console, state: DiffState(target),
      printer: DiffPrinter(target: target, isJSON: format == .json))
    try await run.run(watches: values.boolean("watch"))
  }
}

extension StoreClient {
  /// Returns the `ReconcilerPrefixes` of the reconciler that maps `desired` to `actual`, or nil if
  /// there is none or the client may not read its state.
  fileprivate func findReconciler(desired: Bytes, actual: Bytes) async throws(StoreError)
    -> ReconcilerPrefixes?
  {
    for keys in ReconcilerPrefixes.possibleReconcilers(desired: desired, actual: actual) {
      do {
        if try await get(keys.binding)?.value == keys.bindingValue { return keys }
      } catch {
        guard error == .status(.permissionDenied) else { throw error }
      }
    }
    return nil
  }
}

/// One run of `store diff`: it reads and watches the keys, and prints the comparison.
private struct DiffSession {
  let client: StoreClient
  let console: CommandConsole
  var state: DiffState
  var printer: DiffPrinter

  private static let pageKeys: Int64 = 500
  /// The maximum reads per transaction. It is within etcd's operation limit, and a multiple of 2
  /// and 3 so that the two or three keys of one row are read together.
  private static let readsMax = 126

  mutating func run(watches: Bool) async throws(CommandFailure) {
    let (entries, revision) = try await readInitialState()
    let updates = state.replace(with: entries)
    guard watches else {
      return console.write(Bytes(printer.renderText(updates.map(\.row), at: revision)))
    }
    printUpdates(updates)
    do { try await watchWithRecovery(after: revision) } catch { throw CommandFailure(error) }
  }

  private mutating func printUpdates(_ updates: [DiffState.Update]) {
    console.write(Bytes(printer.renderText(updates)))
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

  /// Reads everything again after a compaction or an outage, and prints what changed meanwhile.
  private mutating func watchWithRecovery(after first: Int64) async throws(StoreError) {
    var revision: Int64? = first
    while true {
      do throws(StoreError) {
        if let revision { return try await watchChanges(after: revision) }
        let (entries, current) = try await readAllPrefixes()
        printUpdates(state.replace(with: entries))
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

  private mutating func watchChanges(after revision: Int64) async throws(StoreError) {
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
      let changes: [DiffState.Change] = try batch.get().events.compactMap { event in
        event.kv.map { ($0.key, event.type == .delete ? nil : $0) }
      }
      guard watches.count > 1 else {
        printUpdates(state.apply(changes))
        continue
      }
      // In batch mode, input keys are not read again, because they have no individual output keys.
      let isInput = { [target = state.target] (key: Bytes) in
        target.isBatch && key.hasPrefix(target.prefixes[0])
      }
      let pairs = try await readKeyPairs(of: changes.map(\.key)).filter { !isInput($0.key) }
      printUpdates(state.apply(changes.filter { isInput($0.key) } + pairs))
    }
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

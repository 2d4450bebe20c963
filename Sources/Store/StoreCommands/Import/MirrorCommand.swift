import Base
import EtcdAPI
import EventLoop
import Protobuf
import StoreClient

extension StoreCommand {
  static let makeMirror = StoreCommand(
    "make-mirror", operands: "DESTINATION",
    summary: "Copy keys to another store and replicate their changes continuously.",
    flags: { flags in
      flags.declare("prefix", .text, help: "mirror only the keys with this prefix")
      flags.declare(
        "rev", .integer,
        help: "mirror only the changes from this revision on, without first copying the existing "
          + "keys")
      flags.declare(
        "max-txn-ops", .integer, default: "128", help: "maximum number of writes in one transaction"
      )
      flags.declare(
        "dest-prefix", .text,
        help: "write keys to the destination under this prefix instead of the --prefix value")
      flags.declare(
        "no-dest-prefix", .boolean,
        help: "strip the --prefix value from each key written to the destination")
      flags.declare(
        "dest-cacert", .text,
        help: "CA certificate file for verifying the destination's server certificates")
      flags.declare(
        "dest-cert", .text,
        help: "client certificate file for TLS authentication to the destination")
      flags.declare("dest-key", .text, help: "private key file for --dest-cert")
      flags.declare(
        "dest-insecure-transport", .boolean, default: "true",
        help: "allow connections to the destination without TLS")
      ClientConfiguration.declareUserFlags(&flags, prefix: "dest-", of: "the destination")
    }
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(1, "make-mirror takes one destination argument")
    let plan = try MirrorTransactionBuilder(values)
    var destination = try session.configuration.secondStoreConfiguration(
      at: values.operands[0], values, prefix: "dest-", prompt: "Destination Password: ",
      session.console)
    if !values.boolean("dest-insecure-transport") {
      try destination.requireTLS(flag: "dest-insecure-transport")
    }
    let mirror = StoreMirror(
      plan, from: ImportStoreClient("source", try session.makeClient()),
      to: ImportStoreClient("destination", try session.makeClient(destination)))
    let report = session.console.loop.scheduleRepeating(every: .seconds(30)) {
      session.console.write(Bytes("\(mirror.count)\n"))
    }
    defer { report.cancel() }
    try await mirror.run(from: values.integer("rev"))
  }
}

/// Turns the events of a source into transactions for a destination.
struct MirrorTransactionBuilder {
  let prefix: Bytes
  private let destinationPrefix: Bytes
  private let operationsMax: Int64

  /// A third of etcd's default request limit. A larger value gets a transaction of its own.
  private static let transactionBytes = 512 << 10

  init(_ values: FlagValues) throws(CommandFailure) {
    let (replacement, removes) = (
      values.nonEmptyText("dest-prefix"), values.boolean("no-dest-prefix")
    )
    if removes, replacement != nil {
      throw CommandFailure(
        .badArguments,
        "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one")
    }
    prefix = ArgumentEncoding.decode(values.text("prefix"))
    destinationPrefix = removes ? Bytes() : replacement.map(ArgumentEncoding.decode) ?? prefix
    operationsMax = values.integer("max-txn-ops")
    guard operationsMax > 0 else {
      throw CommandFailure(.badArguments, "--max-txn-ops must be at least 1")
    }
  }

  /// Returns one transaction for each revision. A revision is split only if it exceeds the limit on
  /// operations per transaction.
  func transactions(for events: [Event]) -> [TxnRequest] {
    transactions(events) { previous, next, _ in previous.modRevision != next.modRevision }
  }

  /// Returns the transactions that write the keys of the initial copy, grouped by size instead of
  /// by revision.
  func transactions(copying keys: [KeyValue]) -> [TxnRequest] {
    transactions(keys.map { Event(kv: $0) }) { _, _, bytes in bytes > Self.transactionBytes }
  }

  /// Groups events into transactions. `splits` decides whether to start a new transaction, given
  /// the previous key, the next key, and the transaction's size if it included the next key.
  private func transactions(
    _ events: [Event], splits: (KeyValue, KeyValue, Int) -> Bool
  ) -> [TxnRequest] {
    var transactions: [TxnRequest] = []
    var previous: KeyValue?
    var bytes = 0
    for event in events {
      guard let kv = event.kv else { continue }
      bytes += kv.encodedLength
      let isFull = transactions.last?.success.count == Int(operationsMax)
      if isFull || previous.map({ splits($0, kv, bytes) }) ?? true {
        transactions.append(TxnRequest())
        bytes = kv.encodedLength
      }
      let suffix = kv.key.dropFirst(min(prefix.count, kv.key.count))
      let key = Bytes(joining: [destinationPrefix, suffix])
      let request: RequestOp.Request =
        event.type == .delete
        ? .deleteRange(DeleteRangeRequest(key: key)) : .put(PutRequest(key: key, value: kv.value))
      transactions[transactions.count - 1].success.append(RequestOp(request: request))
      previous = kv
    }
    return transactions
  }
}

/// A running `make-mirror`.
private final class StoreMirror {
  private(set) var count = 0
  private let plan: MirrorTransactionBuilder
  private let source: ImportStoreClient
  private let destination: ImportStoreClient

  init(
    _ plan: MirrorTransactionBuilder, from source: ImportStoreClient,
    to destination: ImportStoreClient
  ) {
    (self.plan, self.source, self.destination) = (plan, source, destination)
  }

  func run(from revision: Int64) async throws(CommandFailure) {
    var request = WatchCreateRequest(prefix: plan.prefix, startRevision: revision)
    // Progress notifications keep the watch's revision current, so it can resume after a compaction
    // or a member failure.
    request.progressNotify = true
    // Send an empty transaction, so that an unreachable destination is reported now instead of at
    // the first change.
    _ = try await destination.call { (client) async throws(StoreError) in
      try await client.txn(TxnRequest())
    }
    let current = try await source.latestRevision(reading: request.key)
    if revision <= 1 {
      try await source.readPages(of: plan.prefix, at: current) {
        (_, page) async throws(CommandFailure) in
        try await apply(plan.transactions(copying: page.kvs))
      }
      request.startRevision = current + 1
    }
    var batches = source.client.watch(request).makeAsyncIterator()
    while let batch = try await source.call({ (_) async throws(StoreError) in
      try await batches.next()
    }) {
      try await apply(plan.transactions(for: batch.events))
    }
  }

  private func apply(_ transactions: [TxnRequest]) async throws(CommandFailure) {
    for transaction in transactions {
      _ = try await destination.call { (client) async throws(StoreError) in
        try await client.txn(transaction)
      }
      count += transaction.success.count
    }
  }
}

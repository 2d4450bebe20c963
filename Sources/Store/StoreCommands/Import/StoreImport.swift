import Base
import EtcdAPI
import Protobuf
import StoreClient

/// Imports the keys of a running etcd cluster into an empty store, preserving their revisions.
///
///     copy --> compare --> watch --Enter, and one idle second--> users --> leases
///
/// It only reads from etcd. An import that was interrupted after the copy resumes with the
/// comparison.
struct StoreImport {
  private let source: ImportStoreClient
  private let target: ImportStoreClient
  private let console: CommandConsole
  private let readAuth: () async throws(CommandFailure) -> AuthRecords
  /// Whether the import authenticates to the target with a certificate.
  var usesClientCertificate = false
  /// The number of changes that the target has applied, and its revision.
  private var changes: Int64 = 0
  private var revision: Int64 = 0

  static let restartHint =
    "No other client may write to the store during an import. Restart the members with empty "
    + "data directories, and run the import again. etcd was not changed."
  private static let notACopyFailure = CommandFailure(
    .error, "the store is neither empty nor a copy of the source etcd cluster", hint: restartHint)
  private static let requestBytes = 512 << 10
  private static let leasesPerRequest = 10_000
  private static let tick = Duration.milliseconds(100)
  /// The number of ticks for which etcd must have no writes before clients switch to the target.
  private static let requiredIdleTicks = 10

  private enum ImportEvent: Sendable {
    case events([Event])
    case enter
    case endOfInput
    case tick
    case failed(StoreError)
  }

  init(
    source: ImportStoreClient, target: ImportStoreClient, console: CommandConsole,
    readAuth: @escaping () async throws(CommandFailure) -> AuthRecords
  ) {
    self.readAuth = readAuth
    (self.source, self.target, self.console) = (source, target, console)
  }

  mutating func run(waitsForEnter: Bool) async throws(CommandFailure) {
    // Read the users first, so that a failure ends the import before any key is copied.
    var auth = try await readAuth()
    let newest = try await source.latestRevision()
    try await apply(ImportRequest())
    try await checkTarget(accepts: auth)
    if changes == 0 { try await copyKeys(at: newest) }
    guard try await source.latestRevision() >= revision else { throw Self.notACopyFailure }
    let keys = try await compareStores()
    printLine(
      "The store has the same \(keys) keys as etcd at revision \(revision). Replicating new "
        + "changes.")
    if waitsForEnter {
      printLine("Stop the API servers, and then press Enter to finish the import.")
    }
    try await applyChangesUntilCutover(waitsForEnter: waitsForEnter)
    if await !auth.areCurrent(in: source) { auth = try await readAuth() }
    try await copyUsers(auth)
    let leases = try await copyLeases()
    if auth.isEnabled { try await enableAuthentication() }
    printLine(
      "Finished the import at revision \(revision), with \(leases) leases. Replication from "
        + "etcd has stopped.")
    let endpoints = target.client.endpoints.map(\.text).joined(separator: ",")
    printLine("Start the API servers with --etcd-servers=\(endpoints)")
  }

  /// Fails if the target cannot store users, or would serve the keys to clients that etcd rejects.
  private func checkTarget(accepts auth: AuthRecords) async throws(CommandFailure) {
    if auth.users.isEmpty, auth.roles.isEmpty { return }
    let status = try await target.call { (client) async throws(StoreError) in
      try await client.sendAuthRequest(AuthStatusRequest())
    }
    guard auth.isEnabled, !status.enabled, !usesClientCertificate else { return }
    throw CommandFailure(
      .error, "etcd requires authentication, but any client could read the keys from the store",
      hint: "Run 'keelson store user add root', 'keelson store user grant-role root root' and "
        + "'keelson store auth enable', and import with --user root.")
  }

  private func copyUsers(_ auth: AuthRecords) async throws(CommandFailure) {
    if auth.users.isEmpty, auth.roles.isEmpty { return }
    let existing = try await target.call { (client) async throws(StoreError) in
      try await auth.add(to: client)
    }
    printLine("Copied \(auth.users.count) users and \(auth.roles.count) roles.")
    for name in existing {
      printLine(
        "The user \(GoStringFormatting.quoted(name)) already existed in the store and keeps its password."
      )
    }
  }

  private func enableAuthentication() async throws(CommandFailure) {
    do { _ = try await target.client.sendAuthRequest(AuthEnableRequest()) } catch {
      throw CommandFailure(
        .error, "all data is copied, but authentication could not be enabled: \(error)",
        hint: "Any client may be able to use the store. Run 'keelson store auth enable' now.")
    }
    printLine("Authentication is enabled, as in etcd.")
  }

  private func printLine(_ line: String) { console.write(Bytes(line + "\n")) }

  /// The store requires changes in revision order, so all keys are read and sorted first.
  private mutating func copyKeys(at copiedRevision: Int64) async throws(CommandFailure) {
    printLine("Copying revision \(copiedRevision).")
    var pairs: [KeyValue] = []
    try await source.readPages(at: copiedRevision) { _, page in pairs += page.kvs }
    pairs.sort { $0.modRevision < $1.modRevision }
    try await send(pairs.lazy.map { Event(kv: $0) })
    try await apply(ImportRequest(copiedRevision: copiedRevision))
  }

  /// Reads both stores at the target's revision, and returns how many keys they have.
  private func compareStores() async throws(CommandFailure) -> Int {
    var count = 0
    try await source.readPages(at: revision) { (request, sourcePage) async throws(CommandFailure) in
      let targetPage = try await target.read(request)
      guard targetPage.kvs == sourcePage.kvs, targetPage.more == sourcePage.more else {
        throw Self.notACopyFailure
      }
      count += targetPage.kvs.count
    }
    return count
  }

  /// Applies etcd's changes until the switch to the target is requested and etcd is idle.
  private mutating func applyChangesUntilCutover(waitsForEnter: Bool) async throws(CommandFailure) {
    let (inputs, sink) = AsyncStream<ImportEvent>.makeStream()
    let inputTask = Task { [source, console, revision] in
      await Self.forwardImportEvents(
        sink, from: source, after: revision, waitsForEnter ? console : nil)
    }
    defer { inputTask.cancel() }
    var isCutOverRequested = !waitsForEnter
    var (idleTicks, waitedTicks) = (0, 0)
    var lastKey = Bytes()
    for await input in inputs {
      switch input {
      case .events(let events):
        try await send(events)
        (idleTicks, lastKey) = (0, events.last?.kv?.key ?? lastKey)
      case .enter: isCutOverRequested = true
      case .endOfInput:
        guard !isCutOverRequested else { continue }
        throw CommandFailure(
          .error, "standard input was closed while waiting for Enter",
          hint: "Run the import again in a terminal, or stop all clients that write to etcd and "
            + "add --cut-over. The import resumes where it stopped.")
      case .failed(let error): throw source.commandFailure(error)
      case .tick:
        guard isCutOverRequested else { continue }
        (idleTicks, waitedTicks) = (idleTicks + 1, waitedTicks + 1)
        if idleTicks >= Self.requiredIdleTicks, try await source.latestRevision() <= revision {
          return
        }
        if waitedTicks == 3 * Self.requiredIdleTicks {
          printLine("Waiting: a client is still writing \(lastKey) to etcd.")
        }
      }
    }
  }

  private static func forwardImportEvents(
    _ sink: AsyncStream<ImportEvent>.Continuation, from source: ImportStoreClient,
    after revision: Int64,
    _ console: CommandConsole?
  ) async {
    let request = WatchCreateRequest(
      key: ImportStoreClient.zeroKey, rangeEnd: ImportStoreClient.zeroKey,
      startRevision: revision + 1)
    await withTaskGroup { group in
      group.addTask {
        do throws(StoreError) {
          for try await batch in source.client.watch(request) where !batch.isProgress {
            sink.yield(.events(batch.events))
          }
        } catch {
          sink.yield(.failed(error))
        }
      }
      if let console {
        group.addTask {
          for await _ in console.lines() { sink.yield(.enter) }
          sink.yield(.endOfInput)
        }
      }
      while (try? await Task.sleep(for: tick)) != nil { sink.yield(.tick) }
    }
  }

  /// Copies etcd's leases with their remaining TTLs, and returns their number.
  private mutating func copyLeases() async throws(CommandFailure) -> Int {
    let listed = try await source.call { (client) async throws(StoreError) in
      try await client.leases()
    }
    var leases: [LeaseTimeToLiveResponse] = []
    for lease in listed.leases {
      var remaining = try await source.call { (client) async throws(StoreError) in
        try await client.leaseTimeToLive(id: lease.id)
      }
      guard remaining.ttl >= 0 else { continue }
      // Add one second, because etcd rounds the remaining TTL down and no lease may expire early.
      (remaining.header, remaining.ttl) = (nil, min(remaining.ttl + 1, remaining.grantedTTL))
      leases.append(remaining)
    }
    for start in stride(from: 0, to: leases.count, by: Self.leasesPerRequest) {
      try await apply(ImportRequest(leases: Array(leases[start...].prefix(Self.leasesPerRequest))))
    }
    try await apply(ImportRequest(isLast: true))
    return leases.count
  }

  private mutating func send(_ events: some Sequence<Event>) async throws(CommandFailure) {
    var (batch, bytes) = ([Event](), 0)
    for event in events {
      if !batch.isEmpty, bytes + event.encodedLength > Self.requestBytes {
        try await apply(ImportRequest(changesBefore: changes, events: batch))
        (batch, bytes) = ([], 0)
      }
      batch.append(event)
      bytes += event.encodedLength
    }
    if !batch.isEmpty { try await apply(ImportRequest(changesBefore: changes, events: batch)) }
  }

  private mutating func apply(_ request: ImportRequest) async throws(CommandFailure) {
    let response = try await target.call { (client) async throws(StoreError) in
      try await client.applyImport(request)
    }
    (changes, revision) = (response.changes, response.header?.revision ?? 0)
  }
}

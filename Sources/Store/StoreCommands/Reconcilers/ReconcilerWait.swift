import Base
import EtcdAPI
import KeelsonReconcilerCore
import Linux
import StoreClient

/// A wait until custom reconcilers have applied a change. It fails early if one cannot do that.
struct ReconcilerWait: Sendable {
  /// Zero means no limit.
  let timeout: Duration
  /// The error message if there is no reconciler to wait for.
  let missing: String
  /// Reads the reconcilers that must apply the change.
  let read: @Sendable () async throws(CommandFailure) -> [ReconcilerState]

  /// How long a reconciler may be absent, because it may be starting or restarting.
  private static let absenceMax = Duration.seconds(10)
  private static let hint = "See 'keelson store reconcilers'."

  static func declareFlags(_ flags: inout FlagSet, help: String) {
    flags.declare("wait", .boolean, help: help)
    flags.declare(
      "timeout", .duration, default: "2m", help: "with --wait: how long to wait; 0 means no limit")
  }

  /// Returns nil without `--wait`.
  static func timeout(in values: FlagValues) throws(CommandFailure) -> Duration? {
    guard values.boolean("wait") || !values.isGiven("timeout") else {
      throw CommandFailure(.badArguments, "--timeout requires --wait")
    }
    return values.boolean("wait") ? values.duration("timeout") : nil
  }

  /// Calls `wait` for each reconciler in turn.
  func run(_ wait: @escaping @Sendable (ReconcilerPrefixes) async throws(CommandFailure) -> Void)
    async throws(CommandFailure)
  {
    let work: CommandTask = { () async throws(CommandFailure) in
      for reconciler in try await awaitRegistration() {
        try await race(
          { () async throws(CommandFailure) in try await wait(reconciler) },
          { () async throws(CommandFailure) in try await failWhenStopped(reconciler) })
      }
    }
    guard timeout > .zero else { return try await work() }
    try await race(work) { () async throws(CommandFailure) in
      try await pause(for: timeout)
      let states = try await read()
      let causes = states.compactMap { state in
        (state.phase == .running ? state.failureSummary : "is not running").map {
          "; the reconciler of \(state.actual) \($0)"
        }
      }
      let problem = "the change was not applied within \(timeout.goText)" + causes.joined()
      throw CommandFailure(
        .error, states.isEmpty ? missing : Bytes(problem).printable, hint: Self.hint)
    }
  }

  private func awaitRegistration() async throws(CommandFailure) -> [ReconcilerPrefixes] {
    let deadline = Machine.now() + Self.absenceMax
    while Machine.now() < deadline {
      let found = try await read().compactMap(\.keys)
      guard found.isEmpty else { return found }
      try await pause(for: .milliseconds(100))
    }
    throw CommandFailure(.error, missing, hint: Self.hint)
  }

  private func failWhenStopped(_ keys: ReconcilerPrefixes) async throws(CommandFailure) {
    var lastSeen = Machine.now()
    while true {
      try await pause(for: .seconds(1))
      let state = try await read().first { $0.keys == keys }
      if state?.phase == .running { lastSeen = Machine.now() }
      guard state?.stopReason != nil || Machine.now() - lastSeen > Self.absenceMax else { continue }
      let problem =
        state?.stopReason.map { "has stopped: " + Bytes($0).printable } ?? "is not running"
      throw CommandFailure(
        .error, "the reconciler of \(keys.actual.printable) \(problem)", hint: Self.hint)
    }
  }

  /// Waits until the reconciler has run for a value that was put at `revision`.
  static func awaitResult(
    of put: PutRequest, at revision: Int64, by keys: ReconcilerPrefixes, on client: StoreClient
  ) async throws(CommandFailure) {
    let name = put.key.dropFirst(keys.desired.count)
    let reconciler = "the reconciler of \(keys.actual.printable)"
    guard ReconcilerPrefixes.isSupportedKey(name) else {
      throw CommandFailure(.error, "\(reconciler) skips this key, because its name is invalid")
    }
    let statusKey = Bytes(joining: [
      keys.markers, keys.isBatch ? ReconcilerPrefixes.batchKey : name,
    ])
    // The reconciler may never see a value that another client replaces.
    let replaced = CommandFailure(
      .error, "another client changed or deleted it before it was applied")
    @Sendable func isReplaced(_ response: RangeResponse) -> Bool {
      response.kvs.first.map { !put.ignoreValue && $0.value != put.value } ?? true
    }
    try await race { () async throws(CommandFailure) in
      let record = try await client.awaitRange(RangeRequest(key: statusKey)) { response in
        let record = ReconcileRecord(response.kvs.first?.value ?? Bytes())
        return max(record.revision, record.errorRevision) >= revision ? record : nil
      }
      let input = RangeRequest(key: put.key, revision: max(record.revision, record.errorRevision))
      if input.revision > revision, try await client.awaitRange(input, isReplaced) {
        throw replaced
      }
      guard record.revision < revision, let error = record.error else { return }
      throw CommandFailure(
        .error, "\(reconciler) has failed: \(Bytes(error).printable)", hint: hint)
    } _: { () async throws(CommandFailure) in
      throw try await client.awaitRange(RangeRequest(key: put.key)) {
        isReplaced($0) ? replaced : nil
      }
    }
  }
}

extension CommandSession {
  /// Waits until the reconcilers that watch a key have applied this revision, for `put --wait`.
  func awaitReconcilers(of put: PutRequest, at revision: Int64, timeout: Duration)
    async throws(CommandFailure)
  {
    let (client, key) = (try makeClient(), put.key)
    let wait = ReconcilerWait(timeout: timeout, missing: "no reconciler watches \(key.printable)") {
      () async throws(CommandFailure) in
      try await client.allReconcilers().filter { $0.keys.map { key.hasPrefix($0.desired) } == true }
    }
    do {
      try await wait.run { (keys) async throws(CommandFailure) in
        try await ReconcilerWait.awaitResult(of: put, at: revision, by: keys, on: client)
      }
    } catch {
      throw CommandFailure(.error, "the key was written, but " + error.message, hint: error.hint)
    }
  }
}

extension CommandFailure {
  /// Names the prefix if the error is that the user may not read it.
  init(_ error: StoreError, readingStateUnder prefix: Bytes, hint: String? = nil) {
    let denial = "permission denied to read the state of reconcilers under \(prefix.printable)"
    self = error == .status(.permissionDenied) ? Self(.error, denial, hint: hint) : Self(error)
  }
}

extension StoreClient {
  func allReconcilers() async throws(CommandFailure) -> [ReconcilerState] {
    do { return try await reconcilers() } catch {
      throw CommandFailure(error, readingStateUnder: ReconcilerPrefixes.root)
    }
  }
}

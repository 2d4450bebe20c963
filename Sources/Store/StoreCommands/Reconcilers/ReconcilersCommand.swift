import Base
import EtcdAPI
import JSON
import KeelsonReconcilerCore
import Linux
import StoreClient

extension StoreCommand {
  static let reconcilers = StoreCommand(
    "reconcilers", summary: "List the reconcilers, with their leaders and failing keys."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "reconcilers command does not accept arguments")
    let format = session.printer.style.format
    guard format != .fields, format != .protobuf else { throw format.unsupported }
    let list = ReconcilerList(
      custom: try await session.makeClient().allReconcilers(),
      candidates: try await session.withClient { (client) async throws(StoreError) in
        try await client.builtInCandidates()
      }, watchedPrefixes: session.console.builtInReconcilers())
    session.console.write(Bytes(format == .json ? list.json : list.text(at: Machine.wallTime())))
  }
}

extension StoreClient {
  /// Returns nil if the user may read only the custom reconcilers.
  fileprivate func builtInCandidates() async throws(StoreError) -> [KeyValue]? {
    do { return try await range(RangeRequest(prefix: "/election/")).kvs } catch {
      guard error == .status(.permissionDenied) else { throw error }
      return nil
    }
  }
}

/// The output of `store reconcilers`.
private struct ReconcilerList {
  let custom: [ReconcilerState]
  /// The built-in reconcilers that have a candidate for leadership. Nil if they are unknown.
  let builtIn: [(name: String, replicas: [String], watches: [String])]?

  /// The maximum number of watched prefixes in a row. The garbage collector watches all kinds.
  private static let listedPrefixesMax = 2

  init(custom: [ReconcilerState], candidates: [KeyValue]?, watchedPrefixes: [String: [String]]) {
    self.custom = custom
    builtIn = candidates.map { candidates in
      let oldestFirst = candidates.sorted { $0.createRevision < $1.createRevision }
      return watchedPrefixes.sorted { $0.key < $1.key }.compactMap { name, watches in
        let prefix = Bytes("/election/\(name)/")
        let replicas = oldestFirst.filter { $0.key.hasPrefix(prefix) }.map(\.value.text)
        return replicas.isEmpty ? nil : (name, replicas, watches)
      }
    }
  }

  var json: String {
    let builtIn: [JSONValue]? = builtIn?.map {
      [
        "name": .string($0.name), "replicas": .array($0.replicas.map { .string($0) }),
        "watches": .array($0.watches.map { .string($0) }),
      ]
    }
    let document: JSONValue = [
      "custom": .array(custom.map { .object($0.json) }),
      "builtIn": builtIn.map { .array($0) } ?? .null,
    ]
    return document.goEscapedText.escapingUpperControls + "\n"
  }

  func text(at now: WallTime) -> String {
    let builtInRows = (builtIn ?? []).map { name, replicas, watches in
      let omitted = watches.count - Self.listedPrefixesMax
      let listed = watches.prefix(Self.listedPrefixesMax).joined(separator: ", ")
      return [
        name, Self.leader(of: replicas), listed + (omitted > 0 ? " and \(omitted) more" : ""),
      ]
    }
    let tables = [
      (
        ["WRITES", "WATCHES", "STATE", "LEADER", "PENDING", "FAILING", "SKIPPED"],
        custom.map(Self.row)
      ),
      (["WRITES", "KEY", "DETAILS"], custom.flatMap { Self.details(of: $0, at: now) }),
      (["BUILT-IN", "LEADER", "WATCHES"], builtInRows),
    ].filter { !$0.1.isEmpty }.map { header, rows in
      TextTable.plain.text([header] + rows.map { $0.map { Bytes($0).printable } })
    }
    guard tables.isEmpty else { return tables.joined(separator: "\n") }
    return builtIn == nil ? "no custom reconcilers\n" : "no reconcilers\n"
  }

  private static func leader(of replicas: [String]) -> String {
    (replicas.first ?? "-") + (replicas.count > 1 ? " (+\(replicas.count - 1) standby)" : "")
  }

  private static func row(_ state: ReconcilerState) -> [String] {
    // Nobody counts the keys that change while no replica runs.
    let pending = state.phase == .running ? state.report?.pendingKeys : nil
    return [
      state.actual, state.keys?.desired.text ?? "?", state.phase.rawValue,
      leader(of: state.replicas),
    ]
      + [pending, state.report?.failingKeys, state.report?.skippedKeys].map {
        $0.map(String.init) ?? "?"
      }
  }

  private static func details(of state: ReconcilerState, at now: WallTime) -> [[String]] {
    var rows = state.stopReason.map { [["-", $0]] } ?? []
    for run in state.phase == .running ? state.report?.slowRuns ?? [] : [] {
      let seconds = max(1, (now.milliseconds - run.since.milliseconds) / 1000)
      rows.append([run.key, "running for \(Duration.seconds(seconds).goText)"])
    }
    for failure in state.report?.failures ?? [] {
      let attempts = failure.attempts > 1 ? " \(failure.attempts) times" : ""
      rows.append([failure.key, "failed\(attempts): \(failure.error)"])
    }
    for skip in state.report?.skips ?? [] { rows.append([skip.key, "skipped: \(skip.reason)"]) }
    return rows.map { [state.actual] + $0 }
  }
}

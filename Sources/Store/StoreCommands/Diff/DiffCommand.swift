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
      $0.declare(
        "values", .boolean,
        help: "compare the values of two prefixes, even if a reconciler maps one to the other")
      ReconcilerWait.declareFlags(
        &$0, help: "first wait until nothing differs; exit with 1 if a key fails")
    }
  ) { (values, session) async throws(CommandFailure) in
    let format = session.printer.style.format
    guard format != .fields, format != .protobuf else { throw format.unsupported }
    let timeout = try ReconcilerWait.timeout(in: values)
    guard timeout == nil || !values.boolean("watch") else {
      throw CommandFailure(.badArguments, "--wait cannot be used with --watch")
    }
    let diff = DiffCommand(
      target: try DiffTarget(operands: values.operands.map(ArgumentEncoding.decode)),
      comparesValues: values.boolean("values"), isJSON: format == .json,
      client: try session.makeClient(), console: session.console)
    if let timeout { try await diff.waitUntilApplied(timeout: timeout) }
    try await values.boolean("watch") ? diff.printChanges() : diff.printRows()
  }
}

private struct DiffCommand: Sendable {
  /// The operands, without a reconciler.
  let target: DiffTarget
  let comparesValues: Bool
  let isJSON: Bool
  let client: StoreClient
  let console: CommandConsole

  /// Returns the reconciler that maps the two prefixes, once for each selected host.
  ///
  /// A comparison of values would be wrong for a reconciler, so it is an error if the state is
  /// unreadable, or if the prefixes differ slightly from a reconciler's.
  private func findReconcilers() async throws(CommandFailure) -> [ReconcilerState] {
    guard !comparesValues, case .prefixes(let desired, let actual, _) = target else { return [] }
    let alternative = "To compare the values instead, pass --values."
    func isActual(_ state: ReconcilerState) -> Bool {
      [state.name, state.actual].contains { Bytes($0) == actual || $0 == actual.text + "/" }
    }
    var denial: CommandFailure?
    for prefix in ReconcilerPrefixes.possibleStates(actual: actual) {
      let found: [ReconcilerState]
      do throws(StoreError) {
        found = try await client.reconcilers(under: prefix).filter(isActual)
      } catch {
        let failure = CommandFailure(error, readingStateUnder: prefix, hint: alternative)
        guard error == .status(.permissionDenied) else { throw failure }
        denial = denial ?? failure
        continue
      }
      guard let state = found.first, let keys = state.keys else { continue }
      guard keys.desired == desired, [state.name, state.actual].contains(actual.text) else {
        throw CommandFailure(
          .badArguments,
          "a reconciler maps \(keys.desired.printable) to \(Bytes(state.name).printable)",
          hint: "Pass exactly these prefixes. " + alternative)
      }
      return found
    }
    if let denial { throw denial }
    return []
  }

  private func makeSession(_ keys: ReconcilerPrefixes?) -> DiffSession {
    let mapped = keys.map {
      DiffTarget.prefixes(desired: $0.desired, actual: $0.actual, reconciler: $0)
    }
    return DiffSession(mapped ?? target, client: client, console: console)
  }

  func printRows() async throws(CommandFailure) {
    let reconcilers = try await findReconcilers()
    var (rows, revision) = ([DiffRow](), Int64(0))
    for state in reconcilers.isEmpty ? [nil] : reconcilers.map(Optional.init) {
      var session = makeSession(state?.keys)
      let result = try await session.readRows()
      revision = result.revision
      for var row in result.rows {
        if let state {
          row.isStale = ![.running, .finished].contains(state.phase)
          if case .prefixes(_, let actual, _) = target, Bytes(state.actual) != actual {
            row.name = "\(state.host)/\(row.name)"
          }
        }
        rows.append(row)
      }
    }
    var printer = DiffPrinter(target: target, isJSON: isJSON)
    console.write(Bytes(printer.renderText(rows, at: revision)))
  }

  func printChanges() async throws(CommandFailure) {
    let keys = try await findReconcilers().first?.keys
    if let keys, case .prefixes(_, let actual, _) = target, keys.actual != actual {
      throw CommandFailure(
        .badArguments, "every host has its own actual keys under \(actual.printable)",
        hint: "Watch one host by passing \(actual.printable)HOST/ as the actual prefix.")
    }
    var (session, printer) = (makeSession(keys), DiffPrinter(target: target, isJSON: isJSON))
    try await session.watch { updates in
      console.write(Bytes(printer.renderText(updates)))
      return true
    }
  }

  func waitUntilApplied(timeout: Duration) async throws(CommandFailure) {
    guard !comparesValues, case .prefixes(let desired, let actual, _) = target else {
      return try await withTimeout(timeout, "the differences did not disappear") {
        () async throws(CommandFailure) in try await awaitNoDifference(nil)
      }
    }
    let missing =
      "no reconciler maps \(desired.printable) to \(actual.printable); to wait for equal values, "
      + "pass --values"
    let wait = ReconcilerWait(timeout: timeout, missing: missing) {
      () async throws(CommandFailure) in try await findReconcilers()
    }
    try await wait.run { (keys) async throws(CommandFailure) in try await awaitNoDifference(keys) }
  }

  private func awaitNoDifference(_ keys: ReconcilerPrefixes?) async throws(CommandFailure) {
    var session = makeSession(keys)
    var pending: Set<[Bytes]> = []
    try await session.watch { (updates) throws(CommandFailure) in
      for (row, _) in updates {
        if let error = row.failure, let keys {
          throw CommandFailure(
            .error,
            "the reconciler of \(keys.actual.printable) has failed on \(row.name): "
              + Bytes(error).printable)
        }
        let identity = [Bytes(row.node), Bytes(row.kind.rawValue), row.id]
        if row.isPending { pending.insert(identity) } else { pending.remove(identity) }
      }
      return !pending.isEmpty
    }
  }
}

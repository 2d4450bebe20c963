import Base
import EtcdAPI

/// Checks that one order of all operations, both single-key and transactions, explains every
/// response and is consistent with real time.
///
/// Revisions give the order of acknowledged writes, so the search covers only unacknowledged
/// revisions, created by writes without a response or by lease expiry. It is exponential in the
/// worst case and therefore bounded; reaching the bound counts as a violation.
struct LinearizabilityChecker {
  struct Result: Sendable {
    var violations: [String] = []
    /// The events of each revision in the order that was found.
    var events: [Int64: [Event]] = [:]
    /// The lease ID for each revision that a lease expiry created.
    var leaseEnds: [Int64: Int64] = [:]
    var steps = 0
  }

  static let stepsMax = 20_000

  private let operations: [ClientOperation]
  private let times: RevisionTimeline
  /// The acknowledged write that created each revision.
  private var producers: [Int64: Int] = [:]
  /// The operations whose responses must match the state at each revision.
  private var readers: [Int64: [Int]] = [:]
  private var revocations: [Int64: [Int]] = [:]
  private var unknown: [Int] = []
  /// The observed writes of each revision. A nil value is a deletion.
  private var evidence: [Int64: [(key: Bytes, value: Bytes?)]] = [:]
  /// The keys that each revision is known to have put, even if the value was not observed.
  private var putKeys: [Int64: Set<Bytes>] = [:]
  /// For each key and revision that wrote it, the latest revision at which it was still unchanged.
  private var unchangedUntil: [Bytes: [Int64: Int64]] = [:]
  private var last: Int64 = 1
  private var result = Result()

  static func check(_ history: ClientHistory) -> Result {
    var checker = LinearizabilityChecker(history)
    checker.checkRealTimeOrder()
    if checker.result.violations.isEmpty { checker.searchForLinearization() }
    return checker.result
  }

  private init(_ history: ClientHistory) {
    operations = history.operations
    times = RevisionTimeline(history)
    for (index, operation) in operations.enumerated() {
      switch operation.outcome {
      case .unknown: if operation.mayCreateRevision { unknown.append(index) }
      case .refused: continue
      case .answered(let response, _): classifyOperation(index, response)
      }
    }
    for event in history.deliveries.flatMap(\.events) { recordObservedEvent(event) }
  }

  private mutating func classifyOperation(_ index: Int, _ response: SimulatedResponse) {
    let revision = response.revision
    last = max(last, revision)
    switch (operations[index].request, response) {
    case (.leaseRevoke, _):
      revocations[revision, default: []].append(index)
    case (.range(let request), .range(let actual)):
      let read = request.revision > 0 ? request.revision : revision
      readers[read, default: []].append(index)
      for kv in actual.kvs {
        let known = unchangedUntil[kv.key]?[kv.modRevision] ?? 0
        unchangedUntil[kv.key, default: [:]][kv.modRevision] = max(known, read)
        for putRevision in [kv.createRevision, kv.modRevision] {
          putKeys[putRevision, default: []].insert(kv.key)
        }
      }
      for kv in actual.kvs where !request.keysOnly {
        evidence[kv.modRevision, default: []].append((kv.key, kv.value))
        last = max(last, kv.modRevision)
      }
    case (.compact, _), (.leaseGrant, _), (.leaseTimeToLive, _):
      break
    default:
      guard response.createdRevision else {
        readers[revision, default: []].append(index)
        return
      }
      if let other = producers.updateValue(index, forKey: revision) {
        result.violations.append(
          "two writes made revision \(revision): \(operations[other]) and \(operations[index])")
      }
    }
  }

  private mutating func recordObservedEvent(_ event: Event) {
    guard let kv = event.kv else { return }
    evidence[kv.modRevision, default: []].append((kv.key, event.type == .put ? kv.value : nil))
    last = max(last, kv.modRevision)
  }

  // MARK: - Real time

  /// Checks that each response reflects all revisions acknowledged before its operation started,
  /// and that a write has a later revision.
  private mutating func checkRealTimeOrder() {
    for operation in operations where operation.isLinearizable {
      guard case .answered(let response, _) = operation.outcome else { continue }
      let floor = times.highestKnownRevision(at: operation.startedAt)
      if response.revision < floor || (response.createdRevision && response.revision == floor) {
        result.violations.append("stale: revision \(floor) was known when this began: \(operation)")
      }
    }
  }

  // MARK: - Search

  private struct ChoicePoint {
    let revision: Int64
    let state: ModelStore
    let used: Set<Int>
    var candidates: [CandidateWrite]
  }

  private enum CandidateWrite {
    case operation(Int)
    case leaseEnd(Int64)
  }

  private mutating func searchForLinearization() {
    var state = ModelStore()
    var used: Set<Int> = []
    var choices: [ChoicePoint] = []
    var deepest: (revision: Int64, reason: String) = (0, "")
    if let reason = firstReadMismatch(state) {
      result.violations.append(reason)
      return
    }
    while state.revision < last {
      result.steps += 1
      guard result.steps <= LinearizabilityChecker.stepsMax else {
        result.violations.append("undecided after \(result.steps) steps: \(deepest.reason)")
        return
      }
      let revision = state.revision + 1
      let failure =
        applyNextRevision(&state, used: &used, choices: &choices) ?? firstReadMismatch(state)
      guard let failure else { continue }
      if revision >= deepest.revision { deepest = (revision, failure) }
      guard backtrack(&state, &used, &choices) else {
        let verdict =
          result.steps > Self.stepsMax
          ? "undecided after \(Self.stepsMax) steps" : "no order explains it"
        result.violations.append("\(verdict): \(deepest.reason)")
        return
      }
    }
  }

  /// Applies the next revision's acknowledged write, or else the first write that could explain it.
  private mutating func applyNextRevision(
    _ state: inout ModelStore, used: inout Set<Int>, choices: inout [ChoicePoint]
  ) -> String? {
    let revision = state.revision + 1
    if let known = producers[revision] { return apply(.operation(known), &state) }
    let candidates = candidateWrites(for: revision, state, used)
    guard !candidates.isEmpty else { return "nobody made revision \(revision)" }
    choices.append(
      ChoicePoint(revision: revision, state: state, used: used, candidates: candidates.reversed()))
    return applyNextCandidate(&state, &used, &choices)
  }

  /// Applies the next untried write for the latest ambiguous revision. Returns any mismatch.
  private mutating func applyNextCandidate(
    _ state: inout ModelStore, _ used: inout Set<Int>, _ choices: inout [ChoicePoint]
  ) -> String? {
    guard let candidate = choices[choices.count - 1].candidates.popLast() else {
      return "nobody else made revision \(state.revision + 1)"
    }
    if case .operation(let index) = candidate { used.insert(index) }
    return apply(candidate, &state)
  }

  /// Returns to the latest ambiguous revision and tries its other possible writes, until one is
  /// consistent with the reads. Returns false if none is.
  private mutating func backtrack(
    _ state: inout ModelStore, _ used: inout Set<Int>, _ choices: inout [ChoicePoint]
  ) -> Bool {
    while let choice = choices.last {
      result.steps += 1
      if choice.candidates.isEmpty || result.steps > LinearizabilityChecker.stepsMax {
        choices.removeLast()
        continue
      }
      state = choice.state
      used = choice.used
      if applyNextCandidate(&state, &used, &choices) == nil, firstReadMismatch(state) == nil {
        return true
      }
    }
    return false
  }

  private func candidateWrites(
    for revision: Int64, _ state: ModelStore, _ used: Set<Int>
  ) -> [CandidateWrite] {
    var list: [CandidateWrite] = []
    // A lease revocation that was acknowledged at this revision either created the revision, or ran
    // later and found no keys attached to the lease.
    for index in revocations[revision] ?? [] {
      guard case .leaseRevoke(let request) = operations[index].request,
        state.leases.contains(request.id)
      else { continue }
      var trial = state
      if matchesObservedEvents(trial.endLease(request.id), at: revision) {
        list.append(.operation(index))
      }
    }
    for index in unknown where !used.contains(index) {
      let operation = operations[index]
      guard times.highestKnownRevision(at: operation.startedAt) < revision else { continue }
      var trial = state
      let events = trial.apply(operation.request).events
      if trial.revision == revision, areAllowedByReads(events, at: revision) {
        list.append(.operation(index))
      }
    }
    for lease in state.leases {
      var trial = state
      if areAllowedByReads(trial.endLease(lease), at: revision) { list.append(.leaseEnd(lease)) }
    }
    return list
  }

  /// Returns whether these events at `revision` are consistent with the observed reads. A hung disk
  /// leaves many writes without a response, and ruling them out early keeps the search within
  /// `stepsMax`.
  private func areAllowedByReads(_ events: [Event], at revision: Int64) -> Bool {
    let put = Set(events.filter { $0.type == .put }.compactMap(\.kv?.key))
    let changesStableKey = events.compactMap(\.kv?.key).contains { key in
      unchangedUntil[key]?.contains { $0.key < revision && revision <= $0.value } == true
    }
    return put.isSuperset(of: putKeys[revision] ?? []) && !changesStableKey
      && matchesObservedEvents(events, at: revision)
  }

  private func matchesObservedEvents(_ events: [Event], at revision: Int64) -> Bool {
    (evidence[revision] ?? []).allSatisfy { seen in
      events.contains { event in
        event.kv?.key == seen.key && (event.type == .put ? event.kv?.value : nil) == seen.value
      }
    }
  }

  private mutating func apply(_ candidate: CandidateWrite, _ state: inout ModelStore) -> String? {
    let revision = state.revision + 1
    switch candidate {
    case .leaseEnd(let lease):
      result.events[revision] = state.endLease(lease)
      result.leaseEnds[revision] = lease
      return nil
    case .operation(let index):
      let operation = operations[index]
      result.leaseEnds[revision] = nil
      let (response, events) = state.apply(operation.request)
      guard state.revision == revision else { return "this changes nothing: \(operation)" }
      result.events[revision] = events
      guard matchesObservedEvents(events, at: revision) else {
        return "revision \(revision) was seen to be something else: \(operation)"
      }
      guard case .answered(let actual, _) = operation.outcome, let response else { return nil }
      return actual.withoutHeaders == response ? nil : "\(operation) should be answered \(response)"
    }
  }

  /// Checks the responses at this revision against the state, and describes the first mismatch.
  private func firstReadMismatch(_ state: ModelStore) -> String? {
    for index in readers[state.revision] ?? [] {
      let operation = operations[index]
      var trial = state
      let (response, events) = trial.apply(operation.request)
      guard events.isEmpty else { return "this should have changed something: \(operation)" }
      guard case .answered(let actual, _) = operation.outcome, let response else { continue }
      if actual.withoutHeaders != response {
        return "\(operation) should be answered \(response) at revision \(state.revision)"
      }
    }
    for index in revocations[state.revision] ?? [] {
      guard case .leaseRevoke(let request) = operations[index].request else { continue }
      if state.leases.contains(request.id) {
        return "a revoked lease holds keys: \(operations[index])"
      }
    }
    return nil
  }
}

extension ClientOperation {
  var mayCreateRevision: Bool {
    switch request {
    case .put, .deleteRange, .transaction, .leaseRevoke: true
    case .range, .compact, .leaseGrant, .leaseTimeToLive: false
    }
  }
}

extension SimulatedResponse {
  var createdRevision: Bool {
    switch self {
    case .put: true
    case .deleteRange(let response): response.deleted > 0
    case .transaction(let response):
      response.responses.contains { inner in
        switch inner.response {
        case .put: true
        case .deleteRange(let response): response.deleted > 0
        case .range, .txn, nil: false
        }
      }
    case .range, .compact, .leaseGrant, .leaseRevoke, .leaseTimeToLive: false
    }
  }
}

/// The highest revision known to any client over time.
struct RevisionTimeline {
  private var points: [(at: Instant, revision: Int64)] = []

  init(_ history: ClientHistory) {
    var seen: [(at: Instant, revision: Int64)] = []
    for operation in history.operations {
      guard case .answered(let response, let at) = operation.outcome else { continue }
      seen.append((at, response.revision))
    }
    for delivery in history.deliveries {
      seen.append((delivery.at, delivery.events.compactMap { $0.kv?.modRevision }.max() ?? 0))
    }
    seen.sort { ($0.at, $0.revision) < ($1.at, $1.revision) }
    for point in seen where point.revision > points.last?.revision ?? 0 { points.append(point) }
  }

  /// The greatest revision known before `instant`.
  func highestKnownRevision(at instant: Instant) -> Int64 {
    var low = 0
    var high = points.count
    while low < high {
      let middle = (low + high) / 2
      if points[middle].at < instant { low = middle + 1 } else { high = middle }
    }
    return low == 0 ? 0 : points[low - 1].revision
  }
}

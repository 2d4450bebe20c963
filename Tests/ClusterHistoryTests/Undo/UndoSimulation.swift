import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry

@testable import ClusterHistory
@testable import Reconcilers
@testable import Simulator

/// One seeded history: users change an `UndoCluster`, and the real recorder, planner and client
/// core undo some of the changes, with failed requests and interruptions.
final class UndoSimulation {
  private(set) var violations: [String] = []
  /// The outcome of each undo.
  private(set) var outcomes: [String] = []
  /// The writes of API clients and the results of the undos, to explain a violation.
  private(set) var trace: [String] = []
  private var cluster: UndoCluster
  private var options: UndoClientStateMachine.Options
  private var log: HistoryLog
  private var userAgent = "kubectl"
  private var existing: Set<StoreKey> = []

  init(seed: UInt64, options: UndoClientStateMachine.Options = .init()) throws {
    self.options = options
    self.options.timeout = .seconds(2)
    cluster = UndoCluster(seed: seed)
    log = try HistoryLog(
      on: SimulatedDisk(random: PRNG(seed: seed)), key: SimulatedEncryptionKey(name: 1),
      storeRevision: 1,
      segmentBytes: 1 << 30
    ) { _ in }
    cluster.copy.onCommit = { [unowned self, author = cluster.author] in
      record($0, at: $1, by: $2, author.name)
    }
    cluster.install()
    cluster.hasTool = seed % 3 == 0
    for round in 0..<3 where violations.isEmpty {
      for _ in 0..<(round == 0 ? 10 : 3) {
        _ = cluster.change(as: "bob", deletionsInTen: 0)
        cluster.runUntilStable()
      }
      try changeAndUndo()
    }
  }

  private func changeAndUndo() throws {
    let (before, start) = (cluster, cluster.copy.revision)
    var queries = ["user=alice&since=\(start)", "since=\(start)"]
    let count = cluster.pick([1, 1, 2, 3])
    for _ in 0..<count {
      let key = cluster.change(as: "alice", deletionsInTen: 5)
      if count == 1, cluster.copy.revision > start {
        queries.append("resource=\(key.kind.qualifiedPlural)&namespace=shop&name=\(key.name)")
        queries.append("revision=\(start + 1)")
      }
      if cluster.random.randomBelow(3) == 0 { cluster.step() } else { cluster.runUntilStable() }
    }
    var withoutUndo = cluster
    withoutUndo.copy.onCommit = nil
    withoutUndo.runUntilStable()
    let outcome = try undo(cluster.pick(queries), mayBeInterrupted: true)
    outcomes.append(outcome)
    cluster.runUntilStable()
    for volume in cluster.erased.intersection(cluster.used).subtracting(withoutUndo.erased)
    where withoutUndo.contents[volume] != nil {
      violations.append("the undo erased \(volume)")
    }
    if outcome == "success" { compare(with: before) }
  }

  private func undo(_ query: String, mayBeInterrupted: Bool) throws -> String {
    trace.append("undo \(query)")
    var approved = try plan(query)
    let next = ([query] + approved.continuation.map { "\($0)=\($1)" }).joined(separator: "&")
    for _ in 0..<60 where !approved.terminating.isEmpty {
      cluster.step()
      approved = try plan(next)
    }
    trace += approved.terminating + approved.conflicts
    guard approved.terminating.isEmpty else { return "terminating" }
    guard approved.conflicts.isEmpty || options.isForced else { return "conflict" }
    var (now, event) = (Instant(nanoseconds: 0), UndoClientStateMachine.Event.planned(approved))
    var run = UndoClientStateMachine(approved: approved, options: options, now: now)
    while true {
      cluster.step()
      switch run.handle(event, now: now) {
      case .write(let step, let agent):
        // The user has seen the first run's problems, so only a run without problems is repeated.
        if mayBeInterrupted, approved.problems.isEmpty, cluster.random.randomBelow(15) == 0 {
          return try undo(query, mayBeInterrupted: false)
        }
        event = send(step, as: agent)
      case .requestPlan(let delay, _):
        now = now + delay
        if delay > .milliseconds(200) { cluster.runUntilStable() }
        event = .planned(try plan(next))
      case .finish(let failures):
        trace += failures.map { "not undone: " + $0 }
        return failures.isEmpty ? "success" : "failure"
      }
    }
  }

  private func plan(_ query: String) throws -> UndoPlan {
    let request = APIServerCore.APIRequestTarget("\(HistoryRequest.root)/undo?\(query)").flatMap {
      HistoryRequest($0, user: "admin", view: cluster.view, revision: cluster.copy.revision) { _ in
        true
      }
    }
    let now = Self.time(of: cluster.copy.revision)
    let planned = try request.map {
      try UndoPlanner(HistoryReader($0, of: log, purges: [:], now: now)).plan
    }
    guard let decoded = planned.flatMap({ UndoPlan($0.json) }), decoded == planned else {
      throw WriteRejection.failed("the plan changed on its way to the client")
    }
    return decoded
  }

  private func send(_ step: UndoStep, as agent: String) -> UndoClientStateMachine.Event {
    guard cluster.random.randomBelow(15) > 0 else {
      return .failed(status: 503, message: "unavailable")
    }
    let key = cluster.key(
      Kind.all.first { $0.qualifiedPlural == step.resource } ?? cluster.database, step.name)
    let expected = (step.body["preconditions"] ?? step.body["metadata"])?["resourceVersion"]?.string
    guard expected == cluster.view[key]?.modRevision.description else {
      return .failed(status: 409, message: "conflict")
    }
    userAgent = agent
    defer { userAgent = "kubectl" }
    do {
      try cluster.write(step.action == .delete ? nil : step.body.object, at: key, as: "admin")
      return .written
    } catch {
      return .failed(status: error.code, message: error.message)
    }
  }

  private func compare(with before: UndoCluster) {
    for old in before.declared {
      guard let new = cluster.view[old.key], !new.meta.isBeingDeleted else {
        violations.append("\(old.keyBytes) is missing")
        continue
      }
      if old.objectKey?.kind == .persistentVolumeClaim {
        if let data = before.data(of: old), data != cluster.data(of: new) {
          violations.append("\(old.keyBytes) has lost its data")
        }
      } else if ["spec", "data"].contains(where: { old.json[$0] != new.json[$0] }) {
        violations.append("\(old.keyBytes) differs")
      } else if let replicas = old.json["spec"]?["replicas"]?.int64,
        cluster.readyPods(of: new) < min(Int(replicas), before.readyPods(of: old))
      {
        violations.append("\(old.keyBytes) has fewer ready pods")
      }
    }
  }

  private static func time(of revision: Int64) -> WallTime {
    WallTime(milliseconds: revision * 1000)
  }

  private func record(
    _ transaction: ObjectTransaction, at revision: Int64, by reconciler: String?, _ user: String
  ) {
    let client =
      user.isEmpty ? WriteOrigin.clientName(ofController: reconciler ?? "node") : Bytes(userAgent)
    let origin = WriteOrigin(storeUser: "root", client: client, apiUser: Bytes(user))
    let count = log.index.entries.count
    do {
      try log.record(
        transaction, at: revision, time: Self.time(of: revision), origin: origin,
        existing: &existing)
    } catch {
      violations.append("\(error)")
    }
    for entry in log.index.entries[count...] where !entry.isObserved {
      let key = log.index.key(of: entry)
      trace.append("\(revision) \(user.isEmpty ? client.text : user) \(entry.operation) \(key)")
    }
  }
}

extension UndoCluster {
  fileprivate func data(of claim: StoredObject) -> String? {
    let claim = CoreV1.PersistentVolumeClaim(claim)
    return claim.status.phase == "Bound" && !erased.contains(claim.spec.volumeName)
      ? contents[claim.spec.volumeName] : nil
  }

  fileprivate func readyPods(of workload: StoredObject) -> Int {
    view.objects(.pod).count {
      $0.meta.labels["app"] == workload.meta.name && $0.pod?.isReady == true
    }
  }
}

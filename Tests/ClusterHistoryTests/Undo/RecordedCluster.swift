import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import ClusterHistory
@testable import Reconcilers
@testable import Simulator

/// An `UndoCluster` with the namespace `shop`, and the history of its writes.
final class RecordedCluster {
  var cluster = UndoCluster(seed: 1)
  var log: HistoryLog
  /// The time of the next write.
  var now = WallTime(milliseconds: 1_000_000)
  /// A kind that the user of the requests may not read.
  var forbiddenResource = ""
  /// A verb that the user of the requests lacks.
  var forbiddenVerb = ""
  private var userAgent = "kubectl"
  private var existing: Set<StoreKey> = []

  var revision: Int64 { cluster.copy.revision }

  init() throws {
    log = try HistoryLog(on: SimulatedDisk(random: PRNG(seed: 1)))
    cluster.copy.onCommit = { [unowned self, author = cluster.author] in
      record($0, at: $1, by: $2, author.name)
    }
    cluster.install()
    patch(.namespace, "shop", [:])
  }

  subscript(kind: Kind, name: String) -> JSONObject? { cluster.view[cluster.key(kind, name)]?.json }

  /// Creates or changes an object, runs the controllers, and returns the revision of the write.
  @discardableResult
  func patch(_ kind: Kind, _ name: String, _ fields: JSONValue, as user: String = "alice") -> Int64
  {
    let next = revision + 1
    cluster.patch(cluster.key(kind, name), fields, as: user)
    #expect(revision == next, "the write was rejected")
    cluster.runUntilStable()
    return next
  }

  @discardableResult
  func delete(_ kind: Kind, _ name: String, as user: String = "alice") throws -> Int64 {
    let next = revision + 1
    try cluster.write(nil, at: cluster.key(kind, name), as: user)
    cluster.runUntilStable()
    return next
  }

  func advance(seconds: Int64) { now = WallTime(milliseconds: now.milliseconds + seconds * 1000) }

  func reader(_ route: String, _ query: String) throws -> HistoryReader {
    let target = try #require(APIRequestTarget("\(HistoryRequest.root)/\(route)?\(query)"))
    let request = HistoryRequest(target, user: "admin", view: cluster.view, revision: revision) {
      [forbiddenResource, forbiddenVerb] in
      guard case .resource(let resource) = $0.target else { return true }
      return resource.plural != forbiddenResource && $0.verb != forbiddenVerb
    }
    return try HistoryReader(#require(request), of: log, purges: [:], now: now)
  }

  func plan(_ query: String) throws -> UndoPlan { try UndoPlanner(reader("undo", query)).plan }

  /// Performs the steps of a plan, including those with conflicts.
  func perform(_ plan: UndoPlan) throws {
    userAgent = plan.clientName
    defer { userAgent = "kubectl" }
    for step in plan.steps {
      let kind = try #require(Kind.all.first { $0.qualifiedPlural == step.resource })
      let object = step.action == .delete ? nil : step.body.object
      try cluster.write(object, at: cluster.key(kind, step.name), as: "admin")
    }
    cluster.runUntilStable()
  }

  private func record(
    _ transaction: ObjectTransaction, at revision: Int64, by reconciler: String?, _ user: String
  ) {
    let client =
      user.isEmpty ? WriteOrigin.clientName(ofController: reconciler ?? "node") : Bytes(userAgent)
    let origin = WriteOrigin(storeUser: "root", client: client, apiUser: Bytes(user))
    #expect(throws: Never.self) {
      try log.record(transaction, at: revision, time: now, origin: origin, existing: &existing)
    }
    log.manifest.revision = revision
  }
}

extension HistoryLog {
  /// Records the watch events of a transaction. `existing` tracks the keys that are in the store.
  mutating func record(
    _ transaction: ObjectTransaction, at revision: Int64, time: WallTime, origin: WriteOrigin,
    existing: inout Set<StoreKey>
  ) throws {
    for write in transaction.writes {
      guard case .object = write.key else { continue }
      var (event, stored) = (EtcdAPI.Event(), KeyValue(key: write.key.bytes, modRevision: revision))
      if case .put(_, let value) = write {
        (stored.value, stored.version) = (value, existing.insert(write.key).inserted ? 1 : 2)
      } else {
        event.type = .delete
        existing.remove(write.key)
      }
      (event.kv, event.origin) = (stored, origin.encoded)
      try record(event, now: time)
    }
  }
}

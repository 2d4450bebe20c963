import Base
import EtcdAPI
import HTTP
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

@testable import APIServerCore

/// The paths by which an object is written to the store. Admission must be the same on each.
enum AdmissionPath: CaseIterable, Sendable {
  /// An HTTP request to an API server.
  case user
  /// A reconciler's intent, committed from its own informers.
  case controller
  /// The prediction of `keelson apply` and `keelson plan`, which see only the objects they read.
  case command
}

/// The result of a write.
enum AdmissionOutcome: Hashable, Sendable {
  case rejected(code: Int, reason: String, message: String)
  /// The stored object, without the fields that differ between writes.
  case written(JSONValue)
}

/// A cluster with one store that all write paths use.
struct AdmissionCluster {
  let harness: APIHarness
  private var context: PlanContext

  init(_ state: [JSONValue], seed: UInt64 = 1) {
    var settings = APISettings()
    settings.hasServiceAccounts = true
    harness = APIHarness(settings: settings)
    context = PlanContext(
      now: WallTime(milliseconds: APIHarness.epoch), random: PRNG(seed: seed))
    create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "v"]])
    create([
      "apiVersion": "v1", "kind": "ServiceAccount",
      "metadata": ["name": "default", "namespace": "v"],
    ])
    for object in state { create(object) }
    countQuotas()
  }

  /// Creates an object as the administrator.
  func create(_ object: JSONValue, source: SourceLocation = #_sourceLocation) {
    let response = harness.send("POST", Self.collection(of: object), body: object)
    #expect(response.code == 201, "\(response.body.text)", sourceLocation: source)
  }

  static func collection(of object: JSONValue) -> String {
    let kind = Kind(of: object)
    let root = kind.group.isEmpty ? "/api/v1" : "/apis/\(kind.apiVersion)"
    return root + (kind.isNamespaced ? "/namespaces/v" : "") + "/\(kind.plural)"
  }

  /// The view of informers that are up to date.
  var view: ClusterView {
    var view = ClusterView()
    for object in harness.objects { _ = view.put(object) }
    return view
  }

  func stored(_ object: JSONValue) -> StoredObject? { view[Self.key(of: object)] }

  func used(_ quota: String) -> JSONValue? {
    view[ObjectKey(.resourceQuota, namespace: "v", name: quota)]?.json["status"]?["used"]
  }

  private static func key(of object: JSONValue) -> ObjectKey {
    let kind = Kind(of: object)
    return ObjectKey(
      kind, namespace: kind.isNamespaced ? "v" : "", name: object["metadata"]?["name"]?.string ?? ""
    )
  }

  /// Recalculates quota usage, as the quota reconciler does.
  mutating func countQuotas() {
    let view = view
    for quota in view.objects(.resourceQuota) {
      guard let counted = QuotaStatusCalculator.withRecalculatedUsage(quota, in: view) else {
        continue
      }
      let response = commit(.updateStatus(from: quota, to: counted), in: view)
      #expect(response == nil)
    }
  }

  // MARK: - Writing

  /// Creates the object, or updates it with these fields if it exists.
  mutating func write(_ object: JSONValue, on writePath: AdmissionPath) -> AdmissionOutcome {
    let current = stored(object)
    let rejection: AdmissionOutcome?
    switch writePath {
    case .user: rejection = request(object, current)
    case .controller:
      let intent: WriteIntent
      if let current {
        intent = .update(from: current, to: Self.overlaid(object, on: current))
      } else {
        intent = .create(Kind(of: object), object.object ?? JSONObject())
      }
      rejection = commit(intent, in: view)
    case .command: rejection = apply(object)
    }
    if let rejection { return rejection }
    guard let written = stored(object) else {
      Issue.record("it was not written: \(object.text())")
      return .written(nil)
    }
    return .written(Self.comparable(written.json))
  }

  private func request(_ object: JSONValue, _ current: StoredObject?) -> AdmissionOutcome? {
    let collection = Self.collection(of: object)
    let response: APIResponse
    if let current {
      let name = current.meta.name
      response = harness.send(
        "PUT", "\(collection)/\(name)", body: .object(Self.overlaid(object, on: current)))
    } else {
      response = harness.send("POST", collection, body: object)
    }
    guard response.code != 200, response.code != 201 else { return nil }
    let status = response.json
    return .rejected(
      code: response.code, reason: status["reason"]?.string ?? "",
      message: status["message"]?.string ?? "")
  }

  /// Commits an intent as a controller. Returns nil on success.
  mutating func commit(_ intent: WriteIntent, in view: ClusterView) -> AdmissionOutcome? {
    var registry = ObjectRegistry(writer: "replicaset-controller")
    registry.hasServiceAccounts = true
    do throws(WriteRejection) {
      return send(try registry.transaction(for: WriteStep([intent]), in: view, context: &context))
    } catch {
      return Self.outcome(error)
    }
  }

  private mutating func apply(_ object: JSONValue) -> AdmissionOutcome? {
    var reader = ManifestReader(namespace: "v")
    reader.readManifests(Bytes(object.text()), file: "-")
    #expect(reader.problems == [])
    var registry = ObjectRegistry(writer: "keelson")
    registry.hasServiceAccounts = true
    let application = ManifestApplyPlanner(registry: registry)
    let read = view(
      of: ManifestApplyPlanner.keysToRead(of: reader.manifests),
      below: application.admissionScopes(of: reader.manifests).map {
        KeyCollection.objects($0.kind).prefix
      } + [KeyCollection.allocations.prefix])
    do throws(ManifestFailure) {
      for manifest in reader.manifests {
        let change = try application.computeWrite(for: manifest, in: read, context: &context)
        if let rejection = send(change.transaction) { return rejection }
      }
      return nil
    } catch {
      guard case .rejected(let rejection) = error else {
        preconditionFailure("client-side apply has no conflicts")
      }
      return Self.outcome(rejection)
    }
  }

  /// Returns a view with only the objects that `keelson apply` reads.
  private func view(of keys: [ObjectKey], below prefixes: [Bytes]) -> ClusterView {
    var view = ClusterView()
    for entry in prefixes.flatMap(harness.store.keys)
      + keys.compactMap({ harness.store[StoreKey.object($0).bytes] })
    {
      do throws(UndecodableObjectError) {
        _ = view.put(try StoredObject(decoding: entry))
      } catch {
        Issue.record("\(entry.key) holds no object: \(error)")
      }
    }
    return view
  }

  private func send(_ transaction: ObjectTransaction) -> AdmissionOutcome? {
    guard !transaction.writes.isEmpty else { return nil }
    let txnResponse = harness.store.execute(.txn(transaction.txnRequest(eventLease: 0)))
    harness.runUntilIdle()
    if case .txn(let response) = txnResponse, response.succeeded { return nil }
    return .rejected(code: 409, reason: "Compare", message: "\(txnResponse)")
  }

  private static func outcome(_ rejection: WriteRejection) -> AdmissionOutcome {
    .rejected(code: rejection.code, reason: rejection.reason, message: rejection.message)
  }

  // MARK: - Comparing

  /// Merges the manifest's fields into the current object. Lists are replaced.
  private static func overlaid(_ manifest: JSONValue, on current: StoredObject) -> JSONObject {
    func over(_ value: JSONValue, _ old: JSONValue?) -> JSONValue {
      guard case .object(let object) = value, var merged = old?.object else { return value }
      for member in object.members {
        merged[member.name] = over(member.value, merged[member.name])
      }
      return .object(merged)
    }
    return over(manifest, .object(current.json)).object ?? JSONObject()
  }

  /// Removes writer-specific and randomly generated fields.
  private static func comparable(_ json: JSONObject) -> JSONValue {
    var json = json
    guard var meta = json["metadata"]?.object else { return .object(json) }
    for name in ["uid", "creationTimestamp", "managedFields", "resourceVersion"] {
      meta[name] = nil
    }
    var annotations = meta["annotations"]?.object ?? JSONObject()
    annotations[ManifestApplyPlanner.annotation] = nil
    meta["annotations"] = annotations.isEmpty ? Optional.none : .object(annotations)
    json["metadata"] = .object(meta)
    return masked(JSONValue.object(json).sorted)
  }

  /// Masks random values: the five-letter suffix of token volume names, and node ports.
  private static func masked(_ value: JSONValue) -> JSONValue {
    switch value {
    case .string(let text) where text.hasPrefix("kube-api-access-"): "kube-api-access-<5 chars>"
    case .null, .bool, .number, .string: value
    case .array(let elements): .array(elements.map(masked))
    case .object(let object):
      .object(
        JSONObject(
          object.members.map { member in
            let isDrawn = member.name == "nodePort"
            return JSONObject.Member(
              name: member.name, value: isDrawn ? "<drawn>" : masked(member.value))
          }))
    }
  }
}

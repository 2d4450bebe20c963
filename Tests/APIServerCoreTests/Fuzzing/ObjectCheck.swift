import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import APIServerCore
@testable import ObjectRules
@testable import Schemas

/// The invariants of every object in the store.
enum ObjectCheck {
  /// Checks that the object decodes and passes validation unchanged.
  static func check(
    _ object: StoredObject, _ context: String, source: SourceLocation = #_sourceLocation
  ) {
    guard let key = object.objectKey, let type = Schema.kubernetes.type(of: key.kind) else {
      Issue.record("\(context): \(object.key) is no object", sourceLocation: source)
      return
    }
    let problem = SchemaValidator.firstDecodingProblem(in: object.json, type: type)
    #expect(problem == nil, "\(context): \(object.json.bytes)", sourceLocation: source)
    let errors = Validation.errors(
      in: object.json, replacing: object.json, of: key.kind, KindRules[key.kind])
    #expect(errors == [], "\(context): \(object.json.bytes)", sourceLocation: source)
    do throws(ManagedFieldsError) {
      _ = try ManagedFields(object.json["metadata"]?["managedFields"])
    } catch {
      Issue.record("\(context): \(error) in \(object.json.bytes)", sourceLocation: source)
    }
    let meta = object.meta
    #expect(
      object.json["metadata"]?["resourceVersion"] == nil && meta.name == key.name
        && meta.namespace == key.namespace && !meta.uid.isEmpty && meta.creationTime != nil,
      "\(context): \(object.json.bytes)", sourceLocation: source)
  }
}

/// Tracks the objects that were written since the last call.
struct WrittenObjects {
  private var revision: Int64 = 0

  mutating func drain(from harness: APIHarness) -> [StoredObject] {
    let latest = harness.store.revision
    guard latest > revision else { return [] }
    defer { revision = latest }
    return harness.objects(since: revision + 1)
  }
}

extension APIHarness {
  /// All API objects in the store.
  var objects: [StoredObject] { objects(since: 0) }

  /// Returns the objects that were written at `revision` or later.
  func objects(since revision: Int64) -> [StoredObject] {
    let range = store.execute(
      .range(
        RangeRequest(key: "/registry/", rangeEnd: "/registry0", minModRevision: revision)))
    guard case .range(let response) = range else {
      Issue.record("the store has no range")
      return []
    }
    return response.kvs.compactMap { entry -> StoredObject? in
      guard let key = StoreKey(entry.key), key.isObject else { return nil }
      do throws(JSONError) {
        return StoredObject(
          key: key, json: try JSONValue(parsing: entry.value).object ?? JSONObject(),
          createRevision: entry.createRevision, modRevision: entry.modRevision)
      } catch {
        Issue.record("\(entry.key) holds no JSON: \(error)")
        return nil
      }
    }
  }
}

extension StoreKey {
  fileprivate var isObject: Bool {
    if case .object = self { true } else { false }
  }
}

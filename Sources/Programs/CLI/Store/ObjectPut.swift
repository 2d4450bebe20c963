import Base
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects
import ReconcilerKit
import Registry
import Schemas
import StoreClient
import StoreCommands

/// `keelson store put` for a key under `/registry/`: creates or replaces the object through an API
/// server in this process.
struct ObjectPut {
  private let request: PutRequest
  private let key: ObjectKey
  private let object: JSONObject
  private let store: DirectObjectClient
  private let loop: EventLoop

  private static let hint = "Nothing was written. To store the bytes unchecked, pass --raw."

  private static func invalid(_ message: String) -> CommandFailure {
    CommandFailure(.invalidInput, message, hint: hint)
  }

  init(_ request: PutRequest, client: StoreClient, loop: EventLoop) throws(CommandFailure) {
    guard request.lease == 0, !request.ignoreLease, !request.ignoreValue else {
      throw Self.invalid(
        "--lease, --ignore-lease and --ignore-value do not work for Kubernetes objects")
    }
    guard case .object(let key)? = StoreKey(request.key) else {
      throw Self.invalid("the key does not name a Kubernetes object; see 'keelson help keys'")
    }
    let value: JSONValue
    do { value = try JSONValue(parsing: request.value) } catch {
      throw Self.invalid("the value is not JSON (\(error)); for YAML, use 'keelson apply'")
    }
    guard let object = value.object else { throw Self.invalid("the value is not a JSON object") }
    for (field, expected) in [("name", key.name), ("namespace", key.namespace)]
    where object["metadata"]?[field] ?? .string(expected) != .string(expected) {
      throw Self.invalid("metadata.\(field) must be \"\(expected)\", as in the key")
    }
    (self.request, self.key, self.object) = (request, key, object)
    (store, self.loop) = (DirectObjectClient(client: client), loop)
  }

  func run(waitingFor timeout: Duration?) async throws(CommandFailure) -> PutResponse {
    Signal.pipe.ignore()
    do {
      // Without this permission, the server would never become ready.
      var everything = RangeRequest(prefix: KeyCollection.registry.prefix)
      (everything.limit, everything.keysOnly) = (1, true)
      _ = try await store.client.range(everything)
      let previous = try await store.client.get(request.key)
      if let previous, try await isRestoration(of: previous) {
        return try await store.client.put(request)
      }
      return try await ObjectCommand.withInProcessServer(for: store, loop: loop) { api in
        let client = ObjectClient(api: api, namespace: key.namespace, store: store, directory: nil)
        let served = try await write(with: client)
        let header = try await store.client.range(RangeRequest(key: request.key)).header
        if let timeout,
          try await ReadinessWaiter(client: client, loop: loop)
            .waitUntilReady(for: [served], timeout: timeout) != 0
        {
          throw CommandFailure(.error, "the key was written, but the object is not ready")
        }
        return PutResponse(header: header, prevKv: request.prevKv ? previous : nil)
      }
    } catch let failure as CommandFailure {
      throw failure
    } catch StoreError.status(.permissionDenied) {
      throw CommandFailure(
        .error, "permission denied: validation must read all keys under /registry/", hint: Self.hint
      )
    } catch let error as StoreError {
      throw CommandFailure(error)
    } catch let rejection as WriteRejection {
      throw CommandFailure(.error, rejection.message, hint: rejection.code < 500 ? Self.hint : nil)
    } catch {
      throw CommandFailure(.error, "\(error)")
    }
  }

  /// Whether a complete object replaces a damaged one. The API could not do that, because it would
  /// compare immutable fields with the damaged value.
  private func isRestoration(of previous: KeyValue) async throws -> Bool {
    let allocations = try await store.readView(
      of: [], below: key.kind == .service ? [KeyCollection.allocations.prefix] : [])
    func decode(_ value: Bytes) -> StoredObject? {
      try? DirectObjectClient.decodeObject(KeyValue(key: request.key, value: value))
    }
    func isComplete(_ stored: StoredObject?) -> Bool {
      guard let stored else { return false }
      return StoredObjectCheck.problem(in: stored.json, at: key) == nil
        && allocations.allocationConflict(of: stored) == nil
    }
    let (old, new) = (decode(previous.value), decode(request.value))
    if !isComplete(old), isComplete(new), !object.metadata.uid.isEmpty { return true }
    guard let conflict = old.flatMap(allocations.allocationConflict) else { return false }
    throw CommandFailure(
      .error, "the stored Service cannot be updated, because \(conflict)",
      hint: "Put its earlier value, or delete it first.")
  }

  /// Returns the key of the object in the version that the API serves.
  private func write(with client: ObjectClient) async throws -> ObjectKey {
    var json = object
    json.editMember("metadata") { meta in
      (meta["name"], meta["uid"]) = (.string(key.name), nil)
      if !key.namespace.isEmpty { meta["namespace"] = .string(key.namespace) }
    }
    let types = try await client.customResourceDefinitions().types
    guard
      let kind = key.kind.isCustom
        ? types.customKinds.first(where: { $0.directory == key.kind.directory }) : key.kind
    else { throw Self.invalid("no CustomResourceDefinition has the kind of this key") }
    json["apiVersion"] = json["apiVersion"] ?? .string(kind.apiVersion)
    json["kind"] = json["kind"] ?? .string(kind.name)
    var reader = ManifestReader(types: types)
    reader.readManifests(json.bytes, file: "the value")
    guard reader.problems.isEmpty else {
      throw Self.invalid(reader.problems.map(\.description).joined(separator: "\n"))
    }
    guard let manifest = reader.manifests.first, StoreKey.object(manifest.key).bytes == request.key
    else {
      let expected = reader.manifests.first.map {
        ", which must be \(StoreKey.object($0.key).bytes.text)"
      }
      throw Self.invalid("the object does not match the key" + (expected ?? ""))
    }
    try await ManifestApplier(client: client, mode: .clientSide, fieldManager: nil).replace(
      manifest)
    return manifest.key
  }
}

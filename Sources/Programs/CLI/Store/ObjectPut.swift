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

  init(_ request: PutRequest, client: StoreClient, loop: EventLoop) throws(CommandFailure) {
    func invalid(_ message: String) -> CommandFailure {
      CommandFailure(.invalidInput, message, hint: Self.hint)
    }
    guard request.lease == 0, !request.ignoreLease, !request.ignoreValue else {
      throw invalid("--lease, --ignore-lease and --ignore-value do not work for Kubernetes objects")
    }
    guard case .object(let key)? = StoreKey(request.key) else {
      throw invalid("the key does not name a Kubernetes object; see 'keelson help keys'")
    }
    let value: JSONValue
    do { value = try JSONValue(parsing: request.value) } catch {
      throw invalid("the value is not JSON (\(error)); for YAML, use 'keelson apply'")
    }
    guard let object = value.object else { throw invalid("the value is not a JSON object") }
    for (field, expected) in [("name", key.name), ("namespace", key.namespace)]
    where object["metadata"]?[field] ?? .string(expected) != .string(expected) {
      throw invalid("metadata.\(field) must be \"\(expected)\", as in the key")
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
      if let previous, isRestoration(of: previous) { return try await store.client.put(request) }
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
  private func isRestoration(of previous: KeyValue) -> Bool {
    func isComplete(_ value: Bytes) -> Bool {
      guard
        let stored = try? DirectObjectClient.decodeObject(KeyValue(key: request.key, value: value))
      else { return false }
      return StoredObjectCheck.problem(in: stored.json, at: key) == nil
    }
    return !isComplete(previous.value) && isComplete(request.value) && !object.metadata.uid.isEmpty
  }

  /// Returns the key of the object in the version that the API serves.
  private func write(with client: ObjectClient) async throws -> ObjectKey {
    var json = object
    json.editMember("metadata") { meta in
      (meta["name"], meta["uid"]) = (.string(key.name), nil)
      if !key.namespace.isEmpty { meta["namespace"] = .string(key.namespace) }
    }
    var reader = ManifestReader(types: try await client.customResourceDefinitions().types)
    if !key.kind.isCustom {
      json["apiVersion"] = json["apiVersion"] ?? .string(key.kind.apiVersion)
      json["kind"] = json["kind"] ?? .string(key.kind.name)
    }
    reader.readManifests(json.bytes, file: request.key.text)
    try ManifestFiles.throwIfAnyProblems(reader.problems)
    guard let manifest = reader.manifests.first, StoreKey.object(manifest.key).bytes == request.key
    else {
      throw CommandFailure(.invalidInput, "the kind does not match the key", hint: Self.hint)
    }
    try await ManifestApplier(client: client, mode: .clientSide, fieldManager: nil).replace(
      manifest)
    return manifest.key
  }
}

import ReconcilerRuntimeCore
import Base
import Benchmark
import EtcdAPI
import EventLoop
import JSON
import Linux
import Objects
import ReconcilerKit
import Registry
import StoreClient

/// Writes API objects through the registry directly to the store, as an administrator's command
/// does.
struct ObjectWriter: Sendable {
  private var client: StoreClient
  private var view: ClusterView
  private let registry = ObjectRegistry(writer: "controlbench")

  init(_ control: ControlPlane, loop: EventLoop) throws {
    client = try StoreClient(endpoints: control.endpoints, loop: loop)
    view = ClusterView()
  }

  /// Returns a copy that uses another client.
  func with(_ client: StoreClient) -> ObjectWriter {
    var other = self
    other.client = client
    return other
  }

  /// Loads a namespace into the view, because admission needs it.
  mutating func load(namespace name: String) async throws {
    guard let namespace = try await read(ObjectKey(.namespace, name: name)) else {
      throw BenchError.checkFailed("namespace \(name) does not exist")
    }
    _ = view.put(namespace)
  }

  func read(_ key: ObjectKey) async throws -> StoredObject? {
    guard let entry = try await client.get(StoreKey.object(key).bytes) else { return nil }
    guard let object = try JSONValue(parsing: entry.value).object else {
      throw BenchError.checkFailed("\(key.name) is not a JSON object")
    }
    return StoredObject(
      key: .object(key), json: object, createRevision: entry.createRevision,
      modRevision: entry.modRevision)
  }

  /// Performs the write and returns its revision.
  @discardableResult
  func write(_ intent: WriteIntent) async throws -> Int64 {
    var context = PlanContext(
      now: Machine.wallTime(), random: PRNG(seed: Machine.randomUInt64()))
    let transaction = try registry.transaction(
      for: WriteStep([intent]), in: view, context: &context)
    let response = try await client.txn(transaction.txnRequest(eventLease: 0))
    guard response.succeeded else {
      throw BenchError.checkFailed("the store rejected the write \(intent)")
    }
    return response.header?.revision ?? 0
  }
}

/// The manifests of the objects that the benchmark applies.
enum BenchObjects {
  static func namespace(_ name: String) throws -> JSONObject {
    try object(#"{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"\#(name)"}}"#)
  }

  static func pod(_ number: Int, in namespace: String) throws -> JSONObject {
    try object(
      """
      {"apiVersion":"v1","kind":"Pod","metadata":{"name":"pod-\(number)",
       "namespace":"\(namespace)","labels":{"app":"bare"}},"spec":{"containers":[\(container)]}}
      """)
  }

  static func deployment(
    _ name: String, in namespace: String, replicas: Int
  ) throws -> JSONObject {
    try object(
      """
      {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"\(name)",
       "namespace":"\(namespace)"},"spec":{"replicas":\(replicas),
       "selector":{"matchLabels":{"app":"\(name)"}},"template":{"metadata":{
       "labels":{"app":"\(name)"}},"spec":{
       "containers":[\(container)]}}}}
      """)
  }

  static let container = """
    {"name":"main","image":"registry.k8s.io/pause:3.10",
     "resources":{"requests":{"cpu":"10m","memory":"16Mi"}}}
    """

  private static func object(_ text: String) throws -> JSONObject {
    guard let object = try JSONValue(parsing: Bytes(text)).object else {
      throw BenchError.checkFailed("a manifest is not a JSON object")
    }
    return object
  }
}

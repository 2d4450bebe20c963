import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import Schemas

/// Serves `/page/api/why?resource=pods&namespace=shop&name=web`, using only objects that the user
/// may read.
actor WhyCommandReport {
  /// The maximum number of concurrent requests. Each holds an index of all pods, so further
  /// requests get 429.
  private static let requestsMax = 8

  private let explain: @Sendable (ExplanationInputs) async throws -> StatusExplanation
  private var requestCount = 0

  init(explain: @escaping @Sendable (ExplanationInputs) async throws -> StatusExplanation) {
    self.explain = explain
  }

  func json(for context: DashboardRequest) async throws -> JSONValue {
    let subject = try Self.requestedObject(of: context)
    guard requestCount < Self.requestsMax else {
      throw APIStatus(
        429, "TooManyRequests",
        "\(Self.requestsMax) requests are already in progress; try again later")
    }
    requestCount += 1
    defer { requestCount -= 1 }
    let evidence = try Self.explanationInputs(about: subject, for: context)
    let explanation = try await explain(evidence)
    return [
      "sentence": .string(explanation.sentence), "details": .string(explanation.details),
      "chain": .array(explanation.chain.map(JSONValue.string)),
      "remedy": .string(explanation.suggestion ?? ""), "isPartial": .bool(evidence.isPartial),
    ]
  }

  /// Returns the object that the request names. It throws 403 before it would throw 404, so that
  /// users cannot learn the names of objects that they may not read.
  private static func requestedObject(of context: DashboardRequest) throws(APIStatus)
    -> StoredObject
  {
    guard
      let kind = context.view.types.table.resource(named: context.target["resource"] ?? "")?.kind,
      let name = context.target["name"], !name.isEmpty
    else {
      throw .badRequest(
        "the URL must specify a resource type and an object name; "
          + "for example, ?resource=pods&namespace=default&name=web")
    }
    let namespace = kind.isNamespaced ? context.target["namespace"] ?? "default" : ""
    try context.requirePermission(
      AccessAttributes(
        "get", kind, in: ObjectKey(kind, namespace: namespace, name: name).scope, name: name))
    // Search instead of looking up, because the query may contain text that is not a valid key.
    let found = context.view.objects(kind).first {
      $0.objectKey?.name == name && $0.objectKey?.namespace == namespace
    }
    guard let found else { throw APIStatus(.notFound(kind, name: name)) }
    return found.withKindName(as: kind)
  }

  private static func explanationInputs(about subject: StoredObject, for context: DashboardRequest)
    throws(APIStatus) -> ExplanationInputs
  {
    do {
      return try ExplanationInputs(about: subject, in: context.view) { kind, namespace in
        context.allows(AccessAttributes("list", kind, in: namespace))
      }
    } catch {
      let scope = error.namespace.map { "namespace \($0)" } ?? "all namespaces"
      throw APIStatus(
        403, "Forbidden",
        "this diagnosis requires permission to list \(error.kind.plural) in \(scope)")
    }
  }
}

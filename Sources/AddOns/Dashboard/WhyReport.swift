import APIServerCore
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// Answers `/page/api/why?resource=pods&namespace=shop&name=web` from what the user may read.
actor WhyReport {
  /// Each question holds an index of all pods, so further ones are answered with 429.
  private static let questionsMax = 8

  private let explain: @Sendable (Evidence) async throws -> Explanation
  private var questionCount = 0

  init(explain: @escaping @Sendable (Evidence) async throws -> Explanation) {
    self.explain = explain
  }

  func json(for asked: DashboardRequest) async throws -> JSONValue {
    let subject = try Self.subject(of: asked)
    guard questionCount < Self.questionsMax else {
      throw APIStatus(
        429, "TooManyRequests",
        "\(Self.questionsMax) requests are already in progress; try again later")
    }
    questionCount += 1
    defer { questionCount -= 1 }
    let evidence = try Self.evidence(about: subject, for: asked)
    let explanation = try await explain(evidence)
    return [
      "sentence": .string(explanation.sentence), "details": .string(explanation.details),
      "chain": .array(explanation.chain.map(JSONValue.string)),
      "remedy": .string(explanation.remedy ?? ""), "isPartial": .bool(evidence.isPartial),
    ]
  }

  /// Throws 403 before 404, so that nobody learns the names of objects that they may not read.
  private static func subject(of asked: DashboardRequest) throws(APIStatus) -> StoredObject {
    guard let kind = Kind.all.first(where: { $0.plural == asked.target["resource"] }),
      let name = asked.target["name"], !name.isEmpty
    else {
      throw .badRequest(
        "the URL must specify a built-in resource type and an object name; "
          + "for example, ?resource=pods&namespace=default&name=web")
    }
    let namespace = kind.isNamespaced ? asked.target["namespace"] ?? "default" : ""
    try asked.check(AccessAttributes("get", kind, in: namespace, name: name))
    // A search, because the query may hold any text, and not every text makes a key.
    let found = asked.view.objects(kind).first {
      $0.objectKey?.name == name && $0.objectKey?.namespace == namespace
    }
    guard let found else { throw APIStatus(.notFound(kind, name: name)) }
    return found
  }

  private static func evidence(about subject: StoredObject, for asked: DashboardRequest)
    throws(APIStatus) -> Evidence
  {
    do {
      return try Evidence(about: subject, in: asked.view) { kind, namespace in
        asked.allows(AccessAttributes("list", kind, in: namespace))
      }
    } catch {
      let place = error.namespace.map { "namespace \($0)" } ?? "all namespaces"
      throw APIStatus(
        403, "Forbidden",
        "this diagnosis requires permission to list \(error.kind.plural) in \(place)")
    }
  }
}

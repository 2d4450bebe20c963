import Base
import JSON
public import Objects
import ReconcilerKit
import Schemas

/// Routes a request for a custom resource to the generic handlers.
enum CustomResourceHandler {
  /// Returns nil if the path is in a built-in group and no CRD defines its resource.
  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction? {
    exchange.resolveCustomResource(in: serving.view.types)
    guard let requested = exchange.info.resource else { return nil }
    guard let resource = requested.resource, let custom = resource.kind.custom else {
      if GroupVersion.builtInGroups.contains(requested.group) { return nil }
      throw .pageNotFound
    }
    exchange.warnings = custom.deprecation.map { [$0] } ?? []
    try checkPath(requested, of: resource, exchange.info.verb)
    if let verdict = try ReadHandler.resumeConversion(&exchange, serving) { return verdict }
    switch exchange.info.verb {
    case .get, .list, .watch: return try ReadHandler.handleRequest(&exchange, serving)
    case .create where custom.definition.object.meta.isBeingDeleted:
      guard exchange.isFresh else { return .refresh }
      throw .notAllowed(ParsedResourceDefinition.terminatingMessage, for: resource.kind)
    case .create, .update, .patch, .delete, .deletecollection:
      return try WriteHandler.handleCustomWrite(custom, &exchange, serving, &context)
    case .post, .put, .head, .options: throw .pageNotFound
    }
  }

  /// Rejects invalid paths and verbs with the messages of Kubernetes' custom resource handler.
  private static func checkPath(
    _ requested: RequestInfo.ResourceRequest, of resource: Resource, _ verb: RequestInfo.Verb
  ) throws(APIStatus) {
    let kind = resource.kind
    let isAcrossNamespaces = [.list, .watch].contains(verb)
    guard
      kind.isNamespaced
        ? !requested.namespace.isEmpty || isAcrossNamespaces : requested.namespace.isEmpty
    else { throw .pageNotFound }
    guard !requested.subresource.isEmpty else { return }
    guard
      let verbs = resource.subresources.first(where: { $0.name == requested.subresource })?.verbs
    else { throw APIStatus(.notFound(kind, name: requested.name)) }
    guard verbs.contains(verb.rawValue) else {
      throw .notAllowed(
        "\(verb.rawValue) is not supported on resources of kind \"\(kind.plural).\(kind.group)\"",
        for: kind)
    }
  }
}

/// The state of a request for a custom resource or a CRD while it waits.
struct CustomResourceRequestState: Sendable {
  var reading: PendingRead?
  /// The conversion of the stored object that a write modifies. `json` is nil while it is pending.
  var current: (revision: Int64, conversion: ConversionWebhookCall, json: JSONObject?)?
  /// The commit that is waiting for conversion to the storage version.
  var storing: (commit: PendingCommit, key: ObjectKey, conversion: ConversionWebhookCall)?
  var warnings: [String] = []
  /// The CRD that is being written, and the closure that builds the response.
  var definition: (name: String, answer: @Sendable (Int64) -> APIResponse)?
  /// The CRD that has been written, and the response to send once it is reconciled.
  var reconciling: (name: String, response: APIResponse)?
}

extension APICore {
  public func resource(for requested: RequestInfo.ResourceRequest) -> Resource? {
    cache.view.types.resource(
      group: requested.group, version: requested.version, plural: requested.plural)
  }
}

extension RequestState {
  mutating func resolveCustomResource(in types: APIResourceRegistry) {
    guard let requested = info.resource else { return }
    let found = types.resource(
      group: requested.group, version: requested.version, plural: requested.plural)
    if found !== requested.resource { resolved = RequestInfo(info, resource: found) }
  }

  mutating func updateCustomResourceState(_ change: (inout CustomResourceRequestState) -> Void) {
    var progress = custom.take() ?? CustomResourceRequestState()
    change(&progress)
    custom = progress
  }
}

extension APIStatus {
  static func notAllowed(_ message: String, for kind: Kind) -> APIStatus {
    APIStatus(405, "MethodNotAllowed", message, Details(group: kind.group, kind: kind.plural))
  }
}

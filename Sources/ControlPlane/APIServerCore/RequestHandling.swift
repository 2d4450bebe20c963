public import Base
import HTTP
import Objects
import ReconcilerKit
import Registry

/// What a handler may read to decide.
struct ServerContext: Sendable {
  /// Every API object, up to `revision`.
  let view: ClusterView
  let revision: Int64
  /// The view is filled.
  let isReady: Bool
  let settings: APISettings
  let now: WallTime
  let instant: Instant
  /// Who may do what, up to `revision`.
  let access: AccessRules
  /// Tokens whose signature is known to be good.
  let tokens: TokenCache
  /// This is nil for a server that knows no OIDC issuer.
  let issuerKeys: IssuerKeys?
  let labels: ObjectLabelIndex
  let extensions: ExtensionAPIs
  let unreadable: UnreadableKeys
}

/// What an administrator sets for a cluster's API servers; all of them alike.
public struct APISettings: Equatable, Sendable {
  /// Who signs service account tokens: `iss` of those that are made and believed.
  public var issuer = "https://kubernetes.default.svc.cluster.local"
  /// Whom tokens are for that speak to the API server; a token for none of them is not believed.
  public var audiences = ["https://kubernetes.default.svc.cluster.local"]

  /// The keys that tokens are checked with, as a JWK Set (RFC 7517); nil where none is believed.
  public var tokenKeys: Bytes?

  /// The Secrets of bootstrap tokens are believed.
  public var hasBootstrapTokens = false
  /// The ID tokens of this issuer are believed.
  @IndirectOptional public var oidc: OIDCSettings?

  /// Pods run as service accounts that are there, see `ObjectRegistry`.
  public var hasServiceAccounts = false

  public init() {}
}

/// Leads an exchange whose user is known to the handler that it is for.
enum RequestHandling {
  /// Asked again and again until it responds, see `Exchange`. What it throws is answered, once the
  /// view is fresh.
  static func verdict(
    _ exchange: inout Exchange, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    if exchange.info.resource == nil, exchange.info.target.path == DelegatedStep.path {
      return try DelegatedAdmission.verdict(&exchange, serving, &context)
    }
    if !exchange.isAuthorized {
      try checkTimeout(exchange.info)
      if let verdict = DashboardRequest.verdict(exchange, serving) { return verdict }
      if let verdict = try HistoryRequest.verdict(exchange, serving) { return verdict }
      if let verdict = try Authorization.verdict(&exchange, serving) { return verdict }
    }
    if let verdict = try ExtensionProxy.verdict(&exchange, serving, random: &context.random) {
      return verdict
    }
    guard let resource = exchange.info.resource else {
      if exchange.info.target.path == "/metrics" { return try metrics(exchange) }
      return try Documents.verdict(&exchange, serving)
    }
    if DeletedPodSearch.serves(resource) {
      return try DeletedPodSearch.verdict(exchange, resource, serving)
    }
    if let verdict = try serving.unreadable.verdict(exchange, serving) { return verdict }
    if resource.resource?.kind.isCustom != false,
      let verdict = try CustomRequest.verdict(&exchange, serving, &context)
    {
      return verdict
    }
    guard let served = resource.resource else {
      return try ResourceMetrics.verdict(exchange, resource, serving)
    }
    if served.kind.isNamespaced, resource.namespace.isEmpty, !resource.name.isEmpty {
      throw .noSuchPath
    }
    exchange.warnings = WriteWarnings.deprecation(served.kind)
    if let verdict = try DocumentAdmission.verdict(&exchange, serving, &context) { return verdict }
    defer { DocumentAdmission.addWarnings(to: &exchange) }
    if let verdict = try Reviews.verdict(&exchange, serving, &context) { return verdict }
    if resource.plural == "pods", let connection = PodConnection(rawValue: resource.subresource) {
      return try connection.verdict(exchange, resource, serving)
    }
    if resource.subresource == "proxy", ["pods", "services"].contains(resource.plural) {
      return try ProxyRequest.verdict(exchange, resource, serving, random: &context.random)
    }
    if resource.subresource == "proxy", resource.plural == "nodes" {
      return try NodeProxy.verdict(exchange, resource, serving)
    }
    switch exchange.info.verb {
    case .get where resource.plural == "pods" && resource.subresource == "log":
      return try PodLogHandler.verdict(exchange, resource, serving)
    case .get, .list:
      return resource.plural == "componentstatuses"
        ? try ComponentStatuses.verdict(&exchange, serving)
        : try ReadHandler.verdict(&exchange, serving)
    case .watch: return try ReadHandler.verdict(&exchange, serving)
    case .create, .update, .patch, .delete, .deletecollection:
      return served.kind == .customResourceDefinition
        ? try WriteHandler.definitionVerdict(&exchange, serving, &context)
        : try WriteHandler.verdict(&exchange, serving, &context)
    case .post, .put, .head, .options: throw .noSuchPath
    }
  }

  /// Rejects an invalid `timeout` parameter. Long-running requests ignore it.
  private static func checkTimeout(_ info: RequestInfo) throws(APIStatus) {
    guard let text = info.target["timeout"], !text.isEmpty, Duration(goText: text) == nil,
      !info.isLongRunning
    else { return }
    throw .badRequest(
      "invalid timeout specified in the request URL - time: invalid duration \(GoText.quoted(text))"
    )
  }

  /// The shell has them.
  private static func metrics(_ exchange: Exchange) throws(APIStatus) -> HandlerAction {
    guard exchange.info.verb == .get else { throw .noSuchPath }
    switch exchange.shellResponse(to: .metrics) {
    case nil: return .callShell(.metrics)
    case .metrics(let page):
      return .respond(
        APIResponse(.ok, ["content-type": "text/plain; version=0.0.4; charset=utf-8"], body: page))
    case .failed(let text): throw .internalError(text)
    case .verified, .signed, .usage, .called:
      preconditionFailure("who asks for figures is told figures")
    }
  }

  /// Whether no newer view can change it: what the request itself says wrong.
  static func isFinal(_ status: APIStatus) -> Bool {
    switch status.code {
    case 400, 401, 405, 406, 413, 415: true
    default: false
    }
  }
}

import Base

/// An authorization check that an expression performs with `authorizer`.
public struct AuthorizerQuery: Hashable, Sendable {
  /// The service account to check, or nil for the request's user.
  public var account: ServiceAccount?
  /// The non-resource path to check, or nil to check the resource.
  public var path: String?
  public var group = ""
  public var resource = ""
  public var subresource = ""
  public var namespace = ""
  public var name = ""
  public var verb = ""

  public struct ServiceAccount: Hashable, Sendable {
    public let namespace: String
    public let name: String
  }

  /// Returns the reason that the action is allowed, or nil if it is not allowed.
  public typealias Authorizer = @Sendable (AuthorizerQuery) -> String?

  public init() {}
}

/// An expression builds its query with a chain of calls. Each stage has its own type, so that the
/// checker rejects `authorizer.check('get')`.
private protocol AuthorizerBuilderStage: Sendable {
  static var typeName: String { get }
}

private enum AuthorizerRootStage: AuthorizerBuilderStage {
  static let typeName = "kubernetes.authorization.Authorizer"
}
private enum PathCheckStage: AuthorizerBuilderStage {
  static let typeName = "kubernetes.authorization.PathCheck"
}
private enum GroupCheckStage: AuthorizerBuilderStage {
  static let typeName = "kubernetes.authorization.GroupCheck"
}
private enum ResourceCheckStage: AuthorizerBuilderStage {
  static let typeName = "kubernetes.authorization.ResourceCheck"
}

private struct AuthorizerQueryBuilder<Stage: AuthorizerBuilderStage>: OpaqueValue {
  static var typeName: String { Stage.typeName }

  let query: AuthorizerQuery
  let authorizer: AuthorizerQuery.Authorizer

  static func == (left: AuthorizerQueryBuilder, right: AuthorizerQueryBuilder) -> Bool {
    left.query == right.query
  }
}

private struct AuthorizationDecision: OpaqueValue {
  static let typeName = "kubernetes.authorization.Decision"

  let allowReason: String?
}

extension CELType {
  public static let authorizer = AuthorizerQueryBuilder<AuthorizerRootStage>.type
  /// The type of the variable `authorizer.requestResource`.
  public static let resourceCheck = AuthorizerQueryBuilder<ResourceCheckStage>.type
}

extension Value {
  public static func authorizer(_ authorizer: @escaping AuthorizerQuery.Authorizer) -> Value {
    .opaque(
      AuthorizerQueryBuilder<AuthorizerRootStage>(query: AuthorizerQuery(), authorizer: authorizer))
  }

  /// Creates a resource check that lacks only its verb.
  public static func resourceCheck(
    _ query: AuthorizerQuery, _ authorizer: @escaping AuthorizerQuery.Authorizer
  ) -> Value {
    .opaque(AuthorizerQueryBuilder<ResourceCheckStage>(query: query, authorizer: authorizer))
  }
}

extension FunctionLibrary {
  public static let admission: FunctionLibrary = {
    var library = FunctionLibrary.kubernetes
    library.addAuthorizerFunctions()
    return library
  }()

  /// As in Kubernetes, an expression's budget allows two checks.
  private static let checkCost = 350_000.0

  private mutating func addAuthorizerFunctions() {
    let (initial, resource) = (AuthorizerRootStage.self, ResourceCheckStage.self)
    addQueryMethod(".path", from: initial, to: PathCheckStage.self) { $0.path = $1 }
    addQueryMethod(".group", from: initial, to: GroupCheckStage.self) { $0.group = $1 }
    addQueryMethod(".resource", from: GroupCheckStage.self, to: resource) { $0.resource = $1 }
    addQueryMethod(".subresource", from: resource, to: resource) { $0.subresource = $1 }
    addQueryMethod(".namespace", from: resource, to: resource) { $0.namespace = $1 }
    addQueryMethod(".name", from: resource, to: resource) { $0.name = $1 }
    // RBAC never grants permissions based on selectors, so they cannot change a decision.
    addQueryMethod(".fieldSelector", from: resource, to: resource) { _, _ in }
    addQueryMethod(".labelSelector", from: resource, to: resource) { _, _ in }
    addFunction(".serviceAccount", [.authorizer, .string, .string], .authorizer) { arguments in
      var query = AuthorizerQuery()
      query.account = .init(namespace: arguments.stringValue(1), name: arguments.stringValue(2))
      let authorizer = arguments.opaqueValue(0, AuthorizerQueryBuilder<AuthorizerRootStage>.self)
        .authorizer
      return .opaque(
        AuthorizerQueryBuilder<AuthorizerRootStage>(query: query, authorizer: authorizer))
    }
    addCheckFunction(of: PathCheckStage.self)
    addCheckFunction(of: ResourceCheckStage.self)
    addFunction(".allowed", [AuthorizationDecision.type], .bool) {
      .bool($0.opaqueValue(0, AuthorizationDecision.self).allowReason != nil)
    }
    addFunction(".reason", [AuthorizationDecision.type], .string) {
      Value($0.opaqueValue(0, AuthorizationDecision.self).allowReason ?? "")
    }
    // Decisions use cached RBAC objects, so they cannot fail.
    addFunction(".errored", [AuthorizationDecision.type], .bool) { _ in .bool(false) }
    addFunction(".error", [AuthorizationDecision.type], .string) { _ in Value("") }
  }

  private mutating func addQueryMethod<From: AuthorizerBuilderStage, To: AuthorizerBuilderStage>(
    _ name: String, from: From.Type, to: To.Type,
    _ change: @escaping @Sendable (inout AuthorizerQuery, String) -> Void
  ) {
    addFunction(
      name, [AuthorizerQueryBuilder<From>.type, .string], AuthorizerQueryBuilder<To>.type
    ) { arguments in
      let builder = arguments.opaqueValue(0, AuthorizerQueryBuilder<From>.self)
      var query = builder.query
      change(&query, arguments.stringValue(1))
      return .opaque(AuthorizerQueryBuilder<To>(query: query, authorizer: builder.authorizer))
    }
  }

  private mutating func addCheckFunction<Stage: AuthorizerBuilderStage>(of stage: Stage.Type) {
    addFunction(
      ".check", [AuthorizerQueryBuilder<Stage>.type, .string], AuthorizationDecision.type,
      cost: { _ in Self.checkCost }
    ) {
      let builder = $0.opaqueValue(0, AuthorizerQueryBuilder<Stage>.self)
      var query = builder.query
      query.verb = $0.stringValue(1)
      return .opaque(AuthorizationDecision(allowReason: builder.authorizer(query)))
    }
  }
}

import Base

/// An authorization check that an expression performs with `authorizer`.
public struct AuthorizerQuery: Hashable, Sendable {
  /// The service account to check, or nil for the request's user.
  public var account: Account?
  /// The non-resource path to check, or nil to check the resource.
  public var path: String?
  public var group = ""
  public var resource = ""
  public var subresource = ""
  public var namespace = ""
  public var name = ""
  public var verb = ""

  public struct Account: Hashable, Sendable {
    public let namespace: String
    public let name: String
  }

  /// Returns the reason that the action is allowed, or nil if it is not allowed.
  public typealias Authorizer = @Sendable (AuthorizerQuery) -> String?

  public init() {}
}

/// An expression builds its query with a chain of calls. Each stage has its own type, so that the
/// checker rejects `authorizer.check('get')`.
private protocol QueryStage: Sendable {
  static var typeName: String { get }
}

private enum InitialStage: QueryStage {
  static let typeName = "kubernetes.authorization.Authorizer"
}
private enum PathStage: QueryStage { static let typeName = "kubernetes.authorization.PathCheck" }
private enum GroupStage: QueryStage { static let typeName = "kubernetes.authorization.GroupCheck" }
private enum ResourceStage: QueryStage {
  static let typeName = "kubernetes.authorization.ResourceCheck"
}

private struct QueryBuilder<Stage: QueryStage>: OpaqueValue {
  static var typeName: String { Stage.typeName }

  let query: AuthorizerQuery
  let authorizer: AuthorizerQuery.Authorizer

  static func == (left: QueryBuilder, right: QueryBuilder) -> Bool { left.query == right.query }
}

private struct Decision: OpaqueValue {
  static let typeName = "kubernetes.authorization.Decision"

  let allowReason: String?
}

extension CELType {
  /// The type of the variable `authorizer`.
  public static let authorizer = QueryBuilder<InitialStage>.type
  /// The type of the variable `authorizer.requestResource`.
  public static let resourceCheck = QueryBuilder<ResourceStage>.type
}

extension Value {
  public static func authorizer(_ authorizer: @escaping AuthorizerQuery.Authorizer) -> Value {
    .opaque(QueryBuilder<InitialStage>(query: AuthorizerQuery(), authorizer: authorizer))
  }

  /// Creates a resource check that lacks only its verb.
  public static func resourceCheck(
    _ query: AuthorizerQuery, _ authorizer: @escaping AuthorizerQuery.Authorizer
  ) -> Value {
    .opaque(QueryBuilder<ResourceStage>(query: query, authorizer: authorizer))
  }
}

extension Library {
  public static let admission: Library = {
    var library = Library.kubernetes
    library.addAuthorizer()
    return library
  }()

  /// The cost of a check. As in Kubernetes, an expression's budget allows two checks.
  private static let checkCost = 350_000.0

  private mutating func addAuthorizer() {
    addStep(".path", from: InitialStage.self, to: PathStage.self) { $0.path = $1 }
    addStep(".group", from: InitialStage.self, to: GroupStage.self) { $0.group = $1 }
    addStep(".resource", from: GroupStage.self, to: ResourceStage.self) { $0.resource = $1 }
    addStep(".subresource", from: ResourceStage.self, to: ResourceStage.self) {
      $0.subresource = $1
    }
    addStep(".namespace", from: ResourceStage.self, to: ResourceStage.self) { $0.namespace = $1 }
    addStep(".name", from: ResourceStage.self, to: ResourceStage.self) { $0.name = $1 }
    // RBAC grants nothing by a selector, so these two cannot change a decision.
    for name in [".fieldSelector", ".labelSelector"] {
      addStep(name, from: ResourceStage.self, to: ResourceStage.self) { _, _ in }
    }
    add(".serviceAccount", [.authorizer, .string, .string], .authorizer) { arguments in
      var query = AuthorizerQuery()
      query.account = .init(namespace: arguments.text(1), name: arguments.text(2))
      let authorizer = arguments.opaque(0, QueryBuilder<InitialStage>.self).authorizer
      return .opaque(QueryBuilder<InitialStage>(query: query, authorizer: authorizer))
    }
    addCheck(of: PathStage.self)
    addCheck(of: ResourceStage.self)
    add(".allowed", [Decision.type], .bool) {
      .bool($0.opaque(0, Decision.self).allowReason != nil)
    }
    add(".reason", [Decision.type], .string) {
      Value($0.opaque(0, Decision.self).allowReason ?? "")
    }
    // Decisions use an in-memory view, so they cannot fail.
    add(".errored", [Decision.type], .bool) { _ in .bool(false) }
    add(".error", [Decision.type], .string) { _ in Value("") }
  }

  private mutating func addStep<From: QueryStage, To: QueryStage>(
    _ name: String, from: From.Type, to: To.Type,
    _ change: @escaping @Sendable (inout AuthorizerQuery, String) -> Void
  ) {
    add(name, [QueryBuilder<From>.type, .string], QueryBuilder<To>.type) { arguments in
      let builder = arguments.opaque(0, QueryBuilder<From>.self)
      var query = builder.query
      change(&query, arguments.text(1))
      return .opaque(QueryBuilder<To>(query: query, authorizer: builder.authorizer))
    }
  }

  private mutating func addCheck<Stage: QueryStage>(of stage: Stage.Type) {
    add(
      ".check", [QueryBuilder<Stage>.type, .string], Decision.type, cost: { _ in Self.checkCost }
    ) {
      let builder = $0.opaque(0, QueryBuilder<Stage>.self)
      var query = builder.query
      query.verb = $0.text(1)
      return .opaque(Decision(allowReason: builder.authorizer(query)))
    }
  }
}

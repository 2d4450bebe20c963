public import Objects

/// The attributes of a request that RBAC authorizes (apiserver authorizer.Attributes).
public struct AccessAttributes: Equatable, Sendable {
  /// The verb, such as `get`, `list` or `impersonate`. For a non-resource path, the HTTP method in
  /// lower case.
  public var verb: String
  public var target: RequestTarget

  public enum RequestTarget: Equatable, Sendable {
    case resource(ResourceAttributes)
    /// A non-resource path, such as `/healthz`.
    case path(String)
  }

  public struct ResourceAttributes: Equatable, Sendable {
    /// Empty for the core group.
    public var group: String
    public var plural: String
    /// Empty for none.
    public var subresource: String
    /// Empty for all namespaces and for cluster-scoped resources.
    public var namespace: String
    /// Empty for the whole collection.
    public var name: String

    public init(
      group: String = "", plural: String, subresource: String = "", namespace: String = "",
      name: String = ""
    ) {
      self.group = group
      self.plural = plural
      self.subresource = subresource
      self.namespace = namespace
      self.name = name
    }

    /// The resource as RBAC rules spell it, such as `pods` or `pods/log`.
    public var qualifiedPlural: String {
      subresource.isEmpty ? plural : "\(plural)/\(subresource)"
    }
  }

  public init(verb: String, _ target: RequestTarget) {
    self.verb = verb
    self.target = target
  }

  /// The namespace whose Roles also apply. If empty, only cluster-wide bindings apply.
  public var namespace: String {
    switch target {
    case .resource(let resource): resource.namespace
    case .path: ""
    }
  }
}

extension AccessAttributes {
  /// A nil namespace means the whole cluster.
  public init(_ verb: String, _ kind: Kind, in namespace: String?, name: String = "") {
    let resource = AccessAttributes.ResourceAttributes(
      group: kind.group, plural: kind.plural, namespace: namespace ?? "", name: name)
    self.init(verb: verb, .resource(resource))
  }
}

extension ObjectKey {
  /// The namespace whose RoleBindings apply to the object.
  public var scope: String { kind == .namespace ? name : namespace }
}

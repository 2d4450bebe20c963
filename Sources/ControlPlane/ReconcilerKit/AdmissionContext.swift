public import CEL
public import JSON
public import Objects

/// The information about a write, other than its object, that webhooks and policies need.
public struct AdmissionContext: Sendable {
  /// The user who writes, as an authentication/v1 UserInfo. If nil, the registry's writer is used.
  public var user: JSONValue?
  /// Set only in an API server. Elsewhere, a write that needs it fails with
  /// `WriteRejection.needsAPIServer`.
  public var server: ServerInputs?
  /// The kinds whose objects are all in the cache. A policy with params of these kinds needs no API
  /// server.
  public var cachedKinds: Set<Kind> = []
  /// Whether webhooks and policies are skipped, because they have seen the request in another form,
  /// such as an Eviction for a delete.
  public var isExempt = false
  /// The warnings and audit annotations that the registry collects from each step, including
  /// rejected ones.
  public var warningsAndAnnotations = AdmissionWarningsAndAnnotations()

  public struct ServerInputs: Sendable {
    public var responses: WebhookResponses
    public var authorizer: AuthorizerQuery.Authorizer
    /// The resource, in the API version that the client uses.
    public var resource: Kind?
    /// The fields of the client's CreateOptions, UpdateOptions or DeleteOptions.
    public var options: JSONObject?
    /// Whether the request deletes a collection, and therefore names no object.
    public var isDeleteCollection = false

    public init(responses: WebhookResponses, authorizer: @escaping AuthorizerQuery.Authorizer) {
      self.responses = responses
      self.authorizer = authorizer
    }
  }

  public init() {}
}

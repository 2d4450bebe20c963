public import CEL
public import JSON
public import Objects

/// What webhooks and policies need to know of a write beside its object.
public struct AdmissionContext: Sendable {
  /// This is who writes, as an authentication/v1 UserInfo. If it is nil, the registry's writer
  /// does.
  public var user: JSONValue?
  /// Only an API server has this. A write that needs it ends in `Rejection.needsAPIServer`
  /// elsewhere.
  public var server: Server?
  /// The view holds every object of these kinds, so a policy with such params needs no API server.
  public var cachedKinds: Set<Kind> = []
  /// Webhooks and policies are left out, because they have seen the request in another form, such
  /// as an Eviction for a deletion.
  public var isExempt = false
  /// The registry adds here what admission tells of each step, also of one that it refuses.
  public var notes = AdmissionNotes()

  public struct Server: Sendable {
    public var responses: WebhookResponses
    public var authorizer: AuthorizerQuery.Authorizer
    /// This is the resource in the version that the client speaks.
    public var resource: Kind?
    /// These are the members of the client's CreateOptions, UpdateOptions or DeleteOptions.
    public var options: JSONObject?
    /// The client deletes a collection, and so has named no object.
    public var isDeleteCollection = false

    public init(responses: WebhookResponses, authorizer: @escaping AuthorizerQuery.Authorizer) {
      self.responses = responses
      self.authorizer = authorizer
    }
  }

  public init() {}
}

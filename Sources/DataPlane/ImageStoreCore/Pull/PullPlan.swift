import HTTP

/// The ways to an image, tried one after the other: at each endpoint the pod's secrets, and then
/// the node's own credential or none.
public struct PullPlan: Sendable {
  private var routes: [Route]
  private var failures: [ImageError.EndpointFailure] = []

  /// One endpoint, asked as one user.
  public struct Route: Equatable, Sendable {
    let name: ImageReference
    let endpoint: RegistryEndpoint
    /// The pod's credential that this route tries, if any.
    public let secret: RegistryCredential?
    let credential: RegistryCredential?
  }

  public init(_ name: ImageReference, settings: RegistrySettings, secrets: PullSecrets) {
    routes = settings.endpoints(of: name.registry).flatMap { endpoint in
      let own = settings.server(at: endpoint.url).credential
      let names = [name.repository, endpoint.url.authority + "/" + name.path]
      let tried: [RegistryCredential?] = secrets.credentials(for: names) + [nil]
      return tried.map { Route(name: name, endpoint: endpoint, secret: $0, credential: $0 ?? own) }
    }
    precondition(!routes.isEmpty, "every registry has an endpoint")
  }

  /// The route to try now.
  public var route: Route { routes[0] }

  /// Moves on to the next route that may help. Where none is left it throws the pull's failure,
  /// which tells what each endpoint did.
  public mutating func failed(_ error: ImageError) throws(ImageError) {
    if case .host = error { throw error }
    if case .diskFull = error { throw error }
    let endpoint = routes.removeFirst().endpoint
    let failure = ImageError.EndpointFailure(endpoint: endpoint, error: error)
    if !failures.contains(failure) { failures.append(failure) }
    if !Self.dependsOnUser(error) { routes.removeAll { $0.endpoint == endpoint } }
    if routes.isEmpty { throw .endpoints(failures) }
  }

  /// Some registries hide a repository from a user behind "not found".
  private static func dependsOnUser(_ error: ImageError) -> Bool {
    if case .refused(_, let status, _) = error { (400..<500).contains(status) } else { false }
  }
}

import HTTP

/// The order in which a pull tries endpoints and credentials. At each endpoint it tries the pod's
/// secrets, then those of credential providers, and then the one in `registries.yaml` or none.
public struct PullPlan: Sendable {
  private var routes: [EndpointWithCredential] = []
  private var failures: [ImageError.EndpointFailure] = []
  private let providerErrors: [String]

  public struct EndpointWithCredential: Equatable, Sendable {
    public let name: ImageReference
    public let endpoint: RegistryEndpoint
    /// The repository's path at this endpoint, after `rewrite` rules.
    let path: String
    /// The credential from the pod's pull secrets that is tried at this endpoint, if any.
    public let secret: RegistryCredential?
    let credential: RegistryCredential?
    /// Whether another endpoint is tried if this one fails.
    let hasFallback: Bool
  }

  public init(
    _ name: ImageReference, settings: RegistrySettings, secrets: PullSecrets,
    provided: ProvidedCredentials = ProvidedCredentials()
  ) {
    providerErrors = provided.errors
    let endpoints = settings.endpoints(of: name.registry)
    for endpoint in endpoints {
      let path = settings.repositoryPath(of: name, at: endpoint)
      func makeRoute(_ credential: RegistryCredential?, isSecret: Bool = false)
        -> EndpointWithCredential
      {
        EndpointWithCredential(
          name: name, endpoint: endpoint, path: path, secret: isSecret ? credential : nil,
          credential: credential, hasFallback: endpoint != endpoints.last)
      }
      let names = [name.repository] + [name.path, path].map { endpoint.url.authority + "/" + $0 }
      routes += secrets.credentials(for: names).map { makeRoute($0, isSecret: true) }
      routes += provided.secrets.flatMap { $0.credentials(for: names) }.map { makeRoute($0) }
      routes.append(makeRoute(settings.serverSettings(at: endpoint.url).credential))
    }
    precondition(!routes.isEmpty, "every registry has an endpoint")
  }

  public var route: EndpointWithCredential { routes[0] }

  /// Advances to the next endpoint and credential that may succeed. If none is left, throws an
  /// error that lists the failure of each endpoint.
  public mutating func handleFailure(_ error: ImageError) throws(ImageError) {
    if case .host = error { throw error }
    if case .diskFull = error { throw error }
    let endpoint = routes.removeFirst().endpoint
    let failure = ImageError.EndpointFailure(endpoint: endpoint, error: error)
    if !failures.contains(failure) { failures.append(failure) }
    if !Self.dependsOnCredential(error) { routes.removeAll { $0.endpoint == endpoint } }
    if routes.isEmpty { throw .endpoints(failures, providerErrors: providerErrors) }
  }

  /// Some registries respond with "not found" to a user who lacks access to a repository.
  private static func dependsOnCredential(_ error: ImageError) -> Bool {
    if case .rejected(_, let status, _) = error { (400..<500).contains(status) } else { false }
  }
}

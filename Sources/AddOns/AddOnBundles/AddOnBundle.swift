public import JSON
public import KubeClientCore

/// Everything that an add-on installs in a cluster and on the host that enables it.
public struct AddOnBundle: Sendable {
  /// The objects to apply, in order. They are deleted in reverse order. Each namespaced object
  /// specifies its namespace.
  public var objects: [JSONValue]
  public var process: AddOnProcess?
  /// The host names and IPv4 addresses of the add-on's serving certificate, which the cluster's CA
  /// issues.
  public var serverNames: [String] = []
  /// The Service that must accept connections before the add-on can be used.
  public var service: (address: APIObjectReference, port: Int)?
  /// The contents of the files to write to the add-on's directory, by file name. Only their owner
  /// can access them.
  public var files: [String: String] = [:]
  /// The getting-started hints that are printed when the add-on is healthy.
  public var hints: [String] = []
}

/// A process of an add-on, which the host's supervisor keeps running.
public struct AddOnProcess: Hashable, Sendable {
  public let arguments: [String]
  /// The API path for health checks. The process is healthy while a GET of this path returns 200.
  /// If the path is nil, the process is healthy while it runs.
  public var healthPath: String?
  /// The URL for health checks from the process's own host, where a GET must return 200. The
  /// cluster's CA issues that server's certificate.
  public var healthURL: String?
  /// Whether the process gets a client certificate that the store's members accept. It has no role
  /// in the store.
  public var needsStoreCertificate = false
}

import JSON
import KubeClientCore

/// The information that an add-on's bundle may depend on, about the cluster and about the host on
/// which the add-on is enabled.
public struct AddOnContext: Sendable {
  public var clusterDirectory = ""
  /// The directory that contains the bundle's files and the cluster's CA certificate, `ca.crt`.
  public var directory = ""
  /// The process's data directory. It is retained until the user purges the add-on.
  public var dataDirectory = ""
  /// The path of the add-on process's kubeconfig, which authenticates as `AddOn.userName(of:)`.
  public var kubeconfig = ""
  /// The directory that contains the API server's `ca.crt`. If the bundle needs them, it also
  /// contains `store-ca.crt` and the certificates and keys named `api`, `store` and `serving`. All
  /// certificates are renewed before they expire.
  public var certificateDirectory = ""
  /// The address at which pods and API servers reach this host, or nil without a pod network.
  public var hostAddress: String?
  /// The IP address of the registry's Service.
  public var registryAddress = ""
  /// The port that was chosen for `AddOn.preferredPort`, or 0.
  public var port: UInt16 = 0
  /// The nodes that run on this host. Only these nodes have the add-on's image and directories.
  public var nodes: [String] = []
  public var image = Image()
  public var components = ComponentAddresses()
  /// A random password that does not change until the add-on is disabled.
  public var password = ""
  /// The validated value of every setting of the add-on.
  public var settings: [String: String] = [:]

  public struct Image: Sendable {
    public var name = ""
    public var digest = ""
    /// The name of the Keelson executable in the image.
    public var keelson = ""
  }

  /// The addresses of the cluster's components, formatted for the flags of `keelson monitor`.
  public struct ComponentAddresses: Sendable {
    /// The metrics endpoints that this host scrapes directly.
    public var targets: [String] = []
    /// The metrics endpoints that are scraped through the node agents.
    public var nodeTargets: [String] = []
    /// The node that reports the host's metrics in a single-host cluster.
    public var hostMetricsNode: String?
    /// The source address ranges of pods and API servers.
    public var clientRanges: [String] = []

    public init() {}
  }

  public init() {}

  /// Returns the EndpointSlice that makes the add-on's process the endpoint of a Service.
  func endpointSlice(for service: APIObjectReference, at host: String, portName: JSONValue)
    -> JSONValue
  {
    APIObjectReference(
      "discovery.k8s.io/v1", "EndpointSlice", namespace: service.namespace, name: service.name
    ).makeObject([
      "metadata": ["labels": ["kubernetes.io/service-name": .string(service.name)]],
      "addressType": "IPv4",
      "endpoints": [["addresses": [.string(host)], "conditions": ["ready": true]]],
      "ports": [["name": portName, "port": .integer(port)]],
    ])
  }

  subscript(setting: String) -> String {
    guard let value = settings[setting] else { preconditionFailure("\(setting) is not declared") }
    return value
  }
}

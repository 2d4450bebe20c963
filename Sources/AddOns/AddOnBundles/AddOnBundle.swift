public import JSON
public import KubeClientCore

/// Everything that an add-on puts into a cluster and onto the host that enables it.
public struct AddOnBundle: Sendable {
  /// The objects are applied in this order and removed in the opposite one. Each object of a
  /// namespaced kind names its namespace.
  public var objects: [JSONValue]
  public var process: AddOnProcess?
  /// The cluster's CA certifies a server of the add-on for these host names and IPv4 addresses.
  public var serverNames: [String] = []
  /// The Service that must accept connections before the add-on can be used.
  public var service: (address: ObjectAddress, port: Int)?
  /// These texts are written into the add-on's folder, by file name, for its owner alone.
  public var files: [String: String] = [:]
  /// These lines tell the user how to begin, once the add-on is healthy.
  public var hints: [String] = []
}

/// A process of an add-on, which the host's supervisor keeps running.
public struct AddOnProcess: Hashable, Sendable {
  /// The command line behind `keelson`.
  public let arguments: [String]
  /// The process is healthy while a GET of this path of the API answers 200. Without one it is
  /// healthy while it runs.
  public var healthPath: String?
  /// On its own host the process is healthy only while a GET of this URL answers 200. The
  /// cluster's CA has certified that server.
  public var healthURL: String?
  /// The process gets a certificate that the store's members accept, and that has no role there.
  public var needsStoreCertificate = false
}

import ImageStoreCore
public import JSON

/// The role of a docker-registry process. The registry's pod runs two on one storage, because one
/// process cannot give different permissions to different clients.
public enum RegistryServerRole: String, Sendable {
  /// Serves pulls to clients with a cluster certificate, and is never paused.
  case reader
  /// Serves all requests to clients that have the password.
  case writer

  public static let user = "keelson"
  /// The port on which the pod accepts garbage collection requests.
  public static let controlPort: UInt16 = 5002

  public var port: UInt16 { self == .reader ? ClusterRegistry.pullPort : 5000 }

  /// Returns docker-registry's configuration. Uploads can continue after a restart if `secret`
  /// stays the same.
  ///
  /// The configuration has no cache, because a cache would keep reporting blobs that garbage
  /// collection has removed.
  public func configuration(secret: String) -> JSONValue {
    func certificatePath(_ name: String) -> JSONValue {
      .string("\(RegistryMountPaths.certificates)/\(name)")
    }
    let common: JSONValue = [
      "version": "0.1",
      "log": ["level": "info", "formatter": "json", "accesslog": ["disabled": true]],
      "storage": ["filesystem": ["rootdirectory": .string(RegistryMountPaths.storage)]],
      "http": [
        "addr": .string(":\(port)"), "secret": .string(secret), "draintimeout": "10s",
        "tls": [
          "certificate": certificatePath("serving.crt"), "key": certificatePath("serving.key"),
        ],
      ],
    ]
    let readOnly: JSONValue = ["readonly": ["enabled": true], "uploadpurging": ["enabled": false]]
    let purging: JSONValue = ["enabled": true, "age": "24h", "interval": "1h", "dryrun": false]
    let own: JSONValue =
      switch self {
      case .reader:
        [
          "storage": ["maintenance": readOnly],
          "http": ["tls": ["clientcas": [certificatePath("ca.crt")]]],
        ]
      case .writer:
        [
          "storage": ["delete": ["enabled": true], "maintenance": ["uploadpurging": purging]],
          "auth": [
            "htpasswd": ["realm": "keelson", "path": .string(RegistryMountPaths.passwordHash)]
          ],
        ]
      }
    return JSONMergePatch.apply(own, to: common)
  }
}

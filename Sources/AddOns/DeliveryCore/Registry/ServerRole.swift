import ImageStoreCore
public import JSON

/// The registry's pod runs docker-registry twice over one storage, because one copy cannot give
/// different rights to different clients.
public enum ServerRole: String, Sendable {
  /// It serves pulls to the holders of the cluster's certificates, and is never paused.
  case reader
  /// It serves everything to those who know the password.
  case writer

  /// The password belongs to this user.
  public static let user = "keelson"
  /// Beside the two servers, the pod takes orders to collect garbage at this port.
  public static let controlPort: UInt16 = 5002

  public var port: UInt16 { self == .reader ? ClusterRegistry.pullPort : 5000 }

  /// Returns docker-registry's configuration. With the same `secret`, uploads outlive a restart.
  ///
  /// It sets up no cache, which would go on telling of blobs that a collection has removed.
  public func configuration(secret: String) -> JSONValue {
    func file(_ name: String) -> JSONValue { .string("\(PodLayout.certificates)/\(name)") }
    let common: JSONValue = [
      "version": "0.1",
      "log": ["level": "info", "formatter": "json", "accesslog": ["disabled": true]],
      "storage": ["filesystem": ["rootdirectory": .string(PodLayout.storage)]],
      "http": [
        "addr": .string(":\(port)"), "secret": .string(secret), "draintimeout": "10s",
        "tls": ["certificate": file("serving.crt"), "key": file("serving.key")],
      ],
    ]
    let readOnly: JSONValue = ["readonly": ["enabled": true], "uploadpurging": ["enabled": false]]
    let purging: JSONValue = ["enabled": true, "age": "24h", "interval": "1h", "dryrun": false]
    let own: JSONValue =
      switch self {
      case .reader:
        ["storage": ["maintenance": readOnly], "http": ["tls": ["clientcas": [file("ca.crt")]]]]
      case .writer:
        [
          "storage": ["delete": ["enabled": true], "maintenance": ["uploadpurging": purging]],
          "auth": ["htpasswd": ["realm": "keelson", "path": .string(PodLayout.passwordHash)]],
        ]
      }
    return JSONMergePatch.apply(own, to: common)
  }
}

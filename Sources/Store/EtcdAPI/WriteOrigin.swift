public import Base

/// The author of a store revision. The store keeps it with each change until the change is
/// compacted.
public struct WriteOrigin: Hashable, Sendable {
  /// The user that authenticated to the store: a certificate's common name, or the user of a token.
  public var storeUser: Bytes
  /// The self-reported name of the program that made the change, or empty if none was given.
  public var client: Bytes
  /// The Kubernetes user on whose behalf an API server made the change. It is empty for any other
  /// write.
  public var apiUser: Bytes

  /// The maximum length of `client` and `apiUser`. Longer names are truncated.
  private static let nameBytesMax = 256
  private static let controllerPrefix: Bytes = "controller/"

  public init(storeUser: Bytes, client: Bytes = Bytes(), apiUser: Bytes = Bytes()) {
    (self.storeUser, self.client, self.apiUser) = (storeUser, client, apiUser)
  }

  /// Decodes the three names, which are separated by zero bytes. Stored format: a value may have
  /// only `storeUser`.
  public init(decoding bytes: Bytes) {
    var rest = bytes
    func nextField() -> Bytes {
      let name = Self.firstField(rest)
      rest = rest.dropFirst(min(rest.count, name.count + 1))
      return name
    }
    self.init(storeUser: nextField(), client: nextField(), apiUser: nextField())
  }

  public var encoded: Bytes {
    var buffer = ByteBuffer(capacity: 128)
    buffer.write(Self.firstField(storeUser))
    for name in [client, apiUser] {
      buffer.write(0 as UInt8)
      buffer.write(Self.firstField(name.prefix(Self.nameBytesMax)))
    }
    return buffer.take()
  }

  /// The authenticated user who is responsible for the change.
  public var user: Bytes { apiUser.isEmpty ? storeUser : apiUser }

  /// Whether a built-in reconciler made the change. An API client cannot impersonate one through
  /// its User-Agent, because its writes have an `apiUser`.
  public var isController: Bool { apiUser.isEmpty && client.hasPrefix(Self.controllerPrefix) }

  public static func clientName(ofController name: String) -> Bytes {
    Bytes(joining: [controllerPrefix, Bytes(name)])
  }

  private static func firstField(_ bytes: Bytes) -> Bytes {
    bytes.prefix(bytes.firstOffset { $0 == 0 } ?? bytes.count)
  }
}

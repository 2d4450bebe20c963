public import Base
import JSON

/// The WireGuard public key of a node. Each node writes its own to `/network/wireguard/<node>`.
public struct WireGuardKey: Hashable, Sendable, CustomStringConvertible {
  let bytes: Bytes

  public static let byteCount = 32
  /// The Node annotation that holds the key when the proxy reads a `--table` file, not the store.
  public static let annotation = "keelson.dev/wireguard-public-key"
  private static let prefix = Bytes("/network/wireguard/")

  init?(bytes: Bytes) {
    guard bytes.count == Self.byteCount else { return nil }
    self.bytes = bytes
  }

  /// Parses the Base64 form that the `wg` program uses.
  public init?(_ text: String) {
    guard let bytes = Base64.decode(text) else { return nil }
    self.init(bytes: bytes)
  }

  public var description: String { Base64.encode(bytes) }

  public static func storeKey(_ node: String) -> Bytes { Bytes(joining: [prefix, Bytes(node)]) }

  static func nodeName(in key: Bytes) -> String? {
    key.hasPrefix(prefix) ? key.dropFirst(prefix.count).text : nil
  }

  /// Returns the keys in the Node annotations of a `ServiceTableFile`, by node name.
  public static func keysByNode(inTable text: Bytes) throws -> [String: WireGuardKey] {
    // Most files have no keys, and a large file is expensive to parse again.
    guard text.array.contains(annotation.utf8) else { return [:] }
    let documents = try YAMLDocument.documents(in: text, options: YAMLOptions(valuesMax: 1 << 23))
    var keys: [String: WireGuardKey] = [:]
    for object in documents.flatMap({ ($0.value["items"] ?? $0.value).array ?? [$0.value] }) {
      let metadata = object["metadata"]
      guard object["kind"] == "Node", let name = metadata?["name"]?.string else { continue }
      keys[name] = metadata?["annotations"]?[annotation]?.string.flatMap { WireGuardKey($0) }
    }
    return keys
  }
}

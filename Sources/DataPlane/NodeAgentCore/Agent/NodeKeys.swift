public import Base
import Objects

/// The keys of one node: desired is written for it, actual by it.
public struct NodeKeys: Equatable, Sendable {
  public let node: String

  public init(node: String) {
    self.node = node
  }

  public var prefix: Bytes { Bytes("/nodes/\(node)/") }
  var desired: Bytes { Bytes("/nodes/\(node)/desired/") }
  public var desiredPods: Bytes { Bytes("/nodes/\(node)/desired/pods/") }
  public var actualPods: Bytes { Bytes("/nodes/\(node)/actual/pods/") }
  var actualVolumes: Bytes { actualVolume("") }
  public var actualNode: Bytes { StoreKey.actualNode(node).bytes }
  public var heartbeat: Bytes { StoreKey.heartbeat(node).bytes }

  public func desiredPod(_ uid: String) -> Bytes {
    StoreKey.desiredPod(node: node, uid: uid).bytes
  }
  public func actualPod(_ uid: String) -> Bytes {
    StoreKey.actualPod(node: node, uid: uid).bytes
  }
  func actualVolume(_ name: String) -> Bytes {
    StoreKey.actualVolume(node: node, name: name).bytes
  }

  /// The volume whose order has this key; nil for other keys, and for names unfit for a folder.
  func volume(forKey key: Bytes) -> String? {
    guard case .desiredVolume(_, let name)? = StoreKey(key), Self.isValidName(name) else {
      return nil
    }
    return name
  }

  /// The pod that a key below `parent` names; nil where it names none.
  public static func uid(of key: Bytes, below parent: Bytes) -> String? {
    guard key.hasPrefix(parent), let uid = key.dropFirst(parent.count).utf8, Pod.isValidUID(uid)
    else { return nil }
    return uid
  }

  /// Whether a name can be a node's: an RFC 1123 subdomain, as Kubernetes asks for.
  public static func isValidName(_ name: String) -> Bool {
    let labels = name.split(byte: ".", omittingEmptySubsequences: false)
    return name.utf8.count <= 253
      && labels.allSatisfy { label in
        !label.isEmpty && !label.hasPrefix("-") && !label.hasSuffix("-")
          && label.utf8.allSatisfy {
            ($0 >= UInt8(ascii: "a") && $0 <= UInt8(ascii: "z"))
              || ($0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9")) || $0 == UInt8(ascii: "-")
          }
      }
  }
}

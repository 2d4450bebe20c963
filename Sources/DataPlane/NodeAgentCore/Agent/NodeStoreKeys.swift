public import Base
import Objects

/// The store keys of one node. The control plane writes `desired`, and the node writes `actual`.
public struct NodeStoreKeys: Equatable, Sendable {
  public let node: String

  public init(node: String) {
    self.node = node
  }

  public var prefix: Bytes { Bytes("/nodes/\(node)/") }
  var desired: Bytes { Bytes("/nodes/\(node)/desired/") }
  public var desiredPods: Bytes { Bytes("/nodes/\(node)/desired/pods/") }
  public var actualPods: Bytes { Bytes("/nodes/\(node)/actual/pods/") }
  var actualVolumes: Bytes { actualVolumeKey("") }
  public var actualNode: Bytes { StoreKey.actualNode(node).bytes }
  public var heartbeat: Bytes { StoreKey.heartbeat(node).bytes }

  public func desiredPodKey(_ uid: String) -> Bytes {
    StoreKey.desiredPod(node: node, uid: uid).bytes
  }
  public func actualPodKey(_ uid: String) -> Bytes {
    StoreKey.actualPod(node: node, uid: uid).bytes
  }
  func actualVolumeKey(_ name: String) -> Bytes {
    StoreKey.actualVolume(node: node, name: name).bytes
  }

  /// Returns the name in a desired volume's key; nil for other keys and invalid directory names.
  func volumeName(forKey key: Bytes) -> String? {
    guard case .desiredVolume(_, let name)? = StoreKey(key), Self.isValidNodeName(name) else {
      return nil
    }
    return name
  }

  /// Returns the pod UID in a key below `parent`, or nil if the key contains none.
  public static func podUID(of key: Bytes, below parent: Bytes) -> String? {
    guard key.hasPrefix(parent), let uid = key.dropFirst(parent.count).utf8, Pod.isValidUID(uid)
    else { return nil }
    return uid
  }

  /// Whether a name is a valid node name: an RFC 1123 subdomain, as in Kubernetes.
  public static func isValidNodeName(_ name: String) -> Bool {
    let labels = name.split(byte: ".", omittingEmptySubsequences: false)
    return name.utf8.count <= 253
      && labels.allSatisfy { label in
        !label.isEmpty && !label.hasPrefix("-") && !label.hasSuffix("-")
          && label.utf8.allSatisfy { $0.isLowerOrDigit || $0 == UInt8(ascii: "-") }
      }
  }
}

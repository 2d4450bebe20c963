/// The namespaces and files that a pod's containers share, as they stand on the node.
public struct Sandbox: Hashable, Sendable {
  /// Differs each time that the sandbox is made anew, as after a reboot.
  public var id: String
  /// The files that the namespaces are pinned to; nil where the pod uses its host's.
  public var network: String?
  public var ipc: String?
  public var uts: String?
  public var users: UserNamespace?
  public var processes = Processes.separate
  /// Mounted into every container that has no volume there: /etc/hosts, /dev/shm and the like.
  public var mounts: [BindMount] = []

  /// Which processes a container sees.
  public enum Processes: String, Sendable {
    case separate
    case shared
    case host
  }

  /// A user namespace whose users and groups `0..<count` are the host's from `firstHostID` on.
  public struct UserNamespace: Hashable, Sendable {
    public var path: String
    public var firstHostID: UInt32
    public var count: UInt32

    public init(path: String, firstHostID: UInt32, count: UInt32) {
      self.path = path
      self.firstHostID = firstHostID
      self.count = count
    }
  }

  public init(id: String) {
    self.id = id
  }
}

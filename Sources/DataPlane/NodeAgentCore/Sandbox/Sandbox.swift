/// The namespaces and files on the node that a pod's containers share.
public struct Sandbox: Hashable, Sendable {
  /// Changes each time that the sandbox is recreated, such as after a reboot.
  public var id: String
  /// The files on which the namespaces are mounted; nil for a namespace that is shared with the
  /// host.
  public var network: String?
  public var ipc: String?
  public var uts: String?
  public var users: UserNamespace?
  public var processes = ProcessVisibility.separate
  /// The mounts for every container, unless it has a volume at that path: /etc/hosts, /dev/shm and
  /// so on.
  public var mounts: [BindMount] = []

  public enum ProcessVisibility: String, Sendable {
    case separate
    case shared
    case host
  }

  /// A user namespace that maps the IDs `0..<count` to the host IDs from `firstHostID`.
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

/// The namespaces and files on the node that a pod's containers share.
public struct Sandbox: Hashable, Sendable {
  /// Changes each time that the sandbox is recreated, such as after a reboot.
  public var id: String
  /// The files on which the namespaces are mounted; nil if the pod uses the host's namespace.
  public var network: String?
  public var ipc: String?
  public var uts: String?
  public var users: UserNamespace?
  public var processes = ProcessVisibility.separate
  /// The mounts such as /etc/hosts and /dev/shm, for every container without a volume at that path.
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

public import Base

/// All volumes of a pod as its node is to hold them. Users and groups are numbered as the pod sees
/// them.
public struct VolumeContents: Hashable, Sendable {
  public var volumes: [Volume]
  /// The pod's `fsGroup`, which the files of its volumes belong to.
  public var group: UInt32?
  /// The signals that follow a change of files.
  public var signals: [ChangeSignal] = []

  public struct Volume: Hashable, Sendable {
    public var name: String
    public var backing: Backing

    public init(_ name: String, _ backing: Backing) {
      self.name = name
      self.backing = backing
    }
  }

  public enum Backing: Hashable, Sendable {
    /// A folder on the node's disk that begins empty.
    case disk
    /// A folder in memory that begins empty.
    case memory(bytesMax: Int64?)
    /// A hugetlbfs file system.
    case hugePages(pageBytes: Int64, bytesMax: Int64?)
    case host(HostPath)
    /// The files of an image, read-only. The lowest layer comes first.
    case image(layers: [String])
    /// An NFS or CSI volume, which has been mounted in a step of its own.
    case external
    /// Files that the node keeps up to date, in memory, by their relative paths.
    case files([ExactString: File])
  }

  public struct File: Hashable, Sendable {
    public var bytes: Bytes
    public var mode: UInt32
    public var owner: UInt32

    public init(_ bytes: Bytes, mode: UInt32, owner: UInt32 = 0) {
      self.bytes = bytes
      self.mode = mode
      self.owner = owner
    }
  }

  public init(_ volumes: [Volume] = [], group: UInt32? = nil) {
    self.volumes = volumes
    self.group = group
  }

  /// The kubelet's words for a volume that cannot be made.
  public static func failure(of volume: String, _ reason: String) -> String {
    "MountVolume.SetUp failed for volume \"\(volume)\" : \(reason)"
  }
}

/// A file or folder of the host that serves as a volume and outlives the pod.
public struct HostPath: Hashable, Sendable {
  public var path: String
  public var kind: Kind
  /// Nil where its files keep their group, whatever `fsGroup` says.
  public var groupChange: GroupChange?
  /// The mount settings of a `local` PersistentVolume in the mode `Filesystem`.
  public var fileSystem: FileSystem?
  /// Whether it is a PersistentVolume in the mode `Block`.
  var isBlockVolume = false

  /// The mount settings of a `local` PersistentVolume, whose path is a directory or a block device.
  public struct FileSystem: Hashable, Sendable {
    /// Empty for the default.
    public let type: String
    public let options: [String]
    public let isReadOnly: Bool
  }

  /// The kind of file that must be there (core/v1 HostPathType).
  public enum Kind: String, Sendable {
    case unchecked = ""
    case directoryOrCreate = "DirectoryOrCreate"
    case directory = "Directory"
    case fileOrCreate = "FileOrCreate"
    case file = "File"
    case socket = "Socket"
    case characterDevice = "CharDevice"
    case blockDevice = "BlockDevice"
  }

  /// The cases in which a volume's files are given to `fsGroup` (core/v1 PodFSGroupChangePolicy).
  public enum GroupChange: String, Sendable {
    case always = "Always"
    case onRootMismatch = "OnRootMismatch"
  }

  public init(_ path: String, _ kind: Kind, groupChange: GroupChange? = nil) {
    self.path = path
    self.kind = kind
    self.groupChange = groupChange
  }
}

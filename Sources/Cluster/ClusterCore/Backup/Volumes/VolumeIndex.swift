import Base

/// The list of the volumes in a backup.
public struct VolumeIndex: Hashable, JSONRecord {
  public var volumes: [Volume] = []
  /// The claims, as `NAMESPACE/NAME`, whose volumes could not be copied.
  public var omittedClaims: [String] = []
  /// The errors of the copies that failed, by PersistentVolume. Their claims count as omitted.
  public var failures: [String: String] = [:]

  public init() {}

  public struct Volume: Hashable, JSONRecord {
    /// The name of the PersistentVolume.
    public private(set) var name = ""
    public private(set) var node = ""
    /// The PersistentVolumeClaim as `NAMESPACE/NAME`.
    public private(set) var claim = ""
    public private(set) var capacityBytes: Int64 = 0
    /// The reason why the volume's size was not enforced, or nil if it was.
    public private(set) var unlimitedReason: String?
    /// The number of the tar file that contains the volume. Volumes that share a pod share a file.
    public var part = 0
    /// Whether the claim had been deleted. A new one can have the same name.
    public var isReleased = false

    private init() {}

    /// Fails for a name that is not safe as a file name.
    init?(name: String, node: String, claim: String, capacityBytes: Int64, unlimitedReason: String?)
    {
      guard Self.isSafe(name), Self.isSafe(node), capacityBytes > 0 else { return nil }
      (self.name, self.node, self.claim) = (name, node, claim)
      (self.capacityBytes, self.unlimitedReason) = (capacityBytes, unlimitedReason)
    }

    private static func isSafe(_ name: String) -> Bool {
      name.first.map { $0 != "." && $0 != "-" } == true
        && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || ".-".contains($0)) }
    }

    public static let jsonDefaults = Volume()
    public static let jsonMembers: Members = [
      .required("name", \.name) { isSafe($0) ? $0 : nil },
      .required("node", \.node) { isSafe($0) ? $0 : nil }, .required("claim", \.claim),
      .required("capacityBytes", \.capacityBytes) { $0 > 0 ? $0 : nil },
      .optional("unlimitedReason", \.unlimitedReason),
      .required("part", \.part) { $0 >= 0 ? $0 : nil }, .optional("released", \.isReleased),
    ]
  }

  public static let jsonDefaults = VolumeIndex()
  public static let jsonMembers: Members = [
    .strictList("volumes", \.volumes), .optional("omittedClaims", \.omittedClaims),
    .optional("failures", \.failures),
  ]
}

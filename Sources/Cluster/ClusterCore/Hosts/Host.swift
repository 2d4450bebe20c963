public import Base

/// One host of a multi-host cluster, as stored under `/cluster/hosts/`.
public struct Host: Hashable, JSONRecord {
  /// The host's name, which is also the name of its Node.
  public private(set) var name: String
  public var address: IPv4Address
  public var roles: HostRoles
  /// A unique ID for each join, so that an earlier host with the same name cannot impersonate this
  /// one.
  public var uid = ""
  /// The zero-based index of the host's /24 within the cluster's pod range.
  public var podRangeIndex = 0
  /// Whether the host's servers have been ready at least once. Other hosts do not use them before
  /// that.
  public var isServing = false
  /// Increases with each change of the address or the roles.
  public var generation: Int64 = 0

  static let generationMax: Int64 = 1 << 40

  /// The number of hexadecimal digits in a new uid. Releases that did not record removals used 16.
  public static let uidLength = 32

  /// A certificate's CN holds 64 characters, and `system:node:` precedes the name.
  private static let nameLengthMax = 52
  /// Names that are already used by processes, or by server and client certificates.
  private static let reservedNames: Set = [
    "apiserver-1", "controller-manager", "controller-manager-1", "host", "keeper", "kube-apiserver",
    "kube-apiserver-kubelet-client", "kubernetes", "kubernetes-admin", "localhost", "root",
    "scheduler-1", "supervise",
  ]

  public init(name: String, address: IPv4Address, roles: HostRoles) {
    self.name = name
    self.address = address
    self.roles = roles
  }

  public var validationError: String? {
    let isName = name.split(byte: ".", omittingEmptySubsequences: false).allSatisfy { label in
      !label.isEmpty && label.first != "-" && label.last != "-"
        && label.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }
    guard isName, name.count <= Self.nameLengthMax else {
      return
        "the host name \"\(name.prefix(80))\" must consist of at most \(Self.nameLengthMax) "
        + "lowercase letters, digits, '-' and '.'"
    }
    // A control plane host has other certificates with these names.
    let isTaken =
      roles.isSuperset(of: [.controlPlane, .node]) && ["front-proxy", "scheduler"].contains(name)
    if isTaken || Self.reservedNames.contains(name) || name.hasPrefix("kubernetes.") {
      return "the host name \"\(name)\" is reserved"
    }
    let isUnicast = !address.isLoopback && (1..<224).contains(address.bits >> 24)
    return isUnicast ? nil : "other hosts cannot reach the address \(address)"
  }

  public static let jsonDefaults = Host(name: "", address: IPv4Address(bits: 0), roles: [])
  public static let jsonMembers: Members = [
    .required("name", \.name), .required("address", \.address), .required("roles", \.roles),
    .required("uid", \.uid),
    .required("podRangeIndex", \.podRangeIndex) { (0..<1 << 16).contains($0) ? $0 : nil },
    .optional("isServing", \.isServing),
    .optional("generation", \.generation) { min(max(0, $0), generationMax) },
  ]
}

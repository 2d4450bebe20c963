import Base
import JSON

/// The file systems that are mounted on a container's root, in order.
struct ContainerMounts {
  private let binds: [BindMount]
  private let isPrivileged: Bool

  /// The paths that reveal too much about the host, masked as in the kubelet.
  static let maskedPaths = [
    "/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys",
    "/proc/latency_stats", "/proc/sched_debug", "/proc/scsi", "/proc/timer_list",
    "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware",
  ]
  static let readOnlyPaths = [
    "/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger",
  ]

  /// A volume replaces a sandbox or kernel mount at the same path.
  init(
    volumes: [BindMount], ofImage: [BindMount], sandbox: Sandbox, security: ContainerSecurityContext
  ) {
    var shared = sandbox.mounts.filter { mount in !volumes.contains { $0.isMountedAt(mount.target) }
    }
    for index in shared.indices where security.isRootReadOnly {
      if shared[index].target.hasPrefix("/etc/") { shared[index].access = .readOnly }
    }
    var all = shared + volumes
    // For `ro`, runc remounts without `nosuid` and similar flags, which a user namespace forbids.
    for index in all.indices where sandbox.users != nil && all[index].access == .readOnly {
      all[index].access = .recursivelyReadOnly
    }
    // Parents are mounted first, or they would hide the mounts below them. The image's mounts come
    // first, so that they cannot hide a pod's volume through a symbolic link.
    binds =
      ofImage + all.sorted { pathComponents($0.target).count < pathComponents($1.target).count }
    isPrivileged = security.isPrivileged
  }

  var json: JSONValue {
    let plain = ["nosuid", "noexec", "nodev"]
    let access = isPrivileged ? "rw" : "ro"
    let kernel: [(target: String, type: String, options: [String])] = [
      ("/proc", "proc", plain),
      ("/dev", "tmpfs", ["nosuid", "strictatime", "mode=755", "size=65536k"]),
      (
        "/dev/pts", "devpts",
        ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]
      ),
      ("/dev/mqueue", "mqueue", plain),
      ("/sys", "sysfs", plain + [access]),
      ("/sys/fs/cgroup", "cgroup", plain + ["relatime", access]),
    ]
    let visible = kernel.filter { mount in !binds.contains { $0.coversPath(mount.target) } }
    return .array(
      visible.map { Self.makeMountJSON($0.type, at: $0.target, type: $0.type, $0.options) }
        + binds.map { Self.makeMountJSON($0.source, at: $0.target, type: "bind", $0.options) })
  }

  /// The value of `linux.rootfsPropagation`, without which no mount below the root propagates.
  var rootPropagation: String? {
    [BindMount.Propagation.bidirectional, .hostToContainer]
      .first { propagation in binds.contains { $0.propagation == propagation } }?.option
  }

  private static func makeMountJSON(
    _ source: String, at target: String, type: String, _ options: [String]
  ) -> JSONValue {
    [
      "destination": .string("/" + pathComponents(target).map(\.string).joined(separator: "/")),
      "type": .string(type), "source": .string(source), "options": .strings(options),
    ]
  }
}

extension BindMount {
  /// Whether a container path is this mount's target or below it.
  func coversPath(_ path: String) -> Bool {
    pathComponents(path).starts(with: pathComponents(target))
  }

  fileprivate func isMountedAt(_ path: String) -> Bool {
    pathComponents(path) == pathComponents(target)
  }

  fileprivate var options: [String] {
    switch access {
    case .writable: ["rbind", propagation.option, "rw"]
    case .readOnly: ["rbind", propagation.option, "ro"]
    case .recursivelyReadOnly: ["rbind", propagation.option, "rro"]
    }
  }
}

extension BindMount.Propagation {
  fileprivate var option: String {
    switch self {
    case .isolated: "rprivate"
    case .hostToContainer: "rslave"
    case .bidirectional: "rshared"
    }
  }
}

private func pathComponents(_ path: String) -> [ByteComparedString] {
  // Splits bytes, not characters, for speed: each mount is compared with every other.
  path.utf8.split(separator: UInt8(ascii: "/")).map { ByteComparedString(String(Substring($0))) }
    .filter {
      $0 != "."
    }
}

import Base
import JSON

/// The profile `RuntimeDefault`, which denies what the default profile of containerd denies.
extension SeccompProfile {
  /// The built-in `Localhost` profile for image builds, which also allows namespaces and mounts.
  public static let buildsName = "keelson.dev/builds"

  private static let namespaceCalls = """
    clone clone3 unshare setns mount umount umount2 mount_setattr move_mount open_tree \
    open_tree_attr fsconfig fsmount fsopen fspick
    """

  private static let deniedCalls = """
    add_key io_uring_enter io_uring_register io_uring_setup kexec_file_load kexec_load keyctl \
    migrate_pages move_pages request_key swapoff swapon sysfs uselib userfaultfd ustat
    """

  /// System calls that are allowed only with one of the listed capabilities.
  private static let restrictions: [(calls: String, capabilities: [String])] = [
    (deniedCalls, []), ("acct", ["SYS_PACCT"]), ("bpf", ["SYS_ADMIN", "BPF"]),
    ("chroot", ["SYS_CHROOT"]), ("clock_settime settimeofday", ["SYS_TIME"]),
    ("delete_module finit_module init_module", ["SYS_MODULE"]),
    ("fanotify_init quotactl quotactl_fd setdomainname sethostname", ["SYS_ADMIN"]),
    ("get_mempolicy mbind set_mempolicy set_mempolicy_home_node", ["SYS_NICE"]),
    ("ioperm iopl", ["SYS_RAWIO"]), ("kcmp pidfd_getfd process_madvise", ["SYS_PTRACE"]),
    ("open_by_handle_at", ["DAC_READ_SEARCH"]), ("perf_event_open", ["SYS_ADMIN", "PERFMON"]),
    ("reboot", ["SYS_BOOT"]), ("syslog", ["SYS_ADMIN", "SYSLOG"]), ("vhangup", ["SYS_TTY_CONFIG"]),
  ]

  /// The arguments of personality(2) that keep address space randomization: PER_LINUX and
  /// PER_LINUX32, each also with UNAME26, and the query.
  private static let personalities: [Int64] = [0, 8, 0x2_0000, 0x2_0008, 0xFFFF_FFFF]

  /// The CLONE_NEW* flags of clone(2).
  private static let namespaceFlags: Int64 = 0x7E02_0000

  /// Creates the default profile for a container with these settings. A call that the profile does
  /// not name fails with ENOSYS, so that the C library falls back to an older one.
  ///
  /// The profile has no 32-bit architecture, because a filter cannot read the address family that
  /// a program passes to socketcall(2).
  public init(defaultFor security: ContainerSecurityContext, allowsNamespaces: Bool) {
    var groups = Self.restrictions.map {
      ($0.calls, $0.capabilities.contains(where: security.capabilities.containsCapability))
    }
    let createsNamespaces =
      allowsNamespaces || security.capabilities.containsCapability("SYS_ADMIN")
    groups += [
      (Self.unrestrictedCalls, true), (Self.namespaceCalls, createsNamespaces),
      ("pivot_root", allowsNamespaces),
    ]
    func calls(allowed: Bool) -> [String] {
      groups.filter { $0.1 == allowed }.flatMap { $0.0.split(byte: " ").map(String.init) }
    }
    var rules = [
      Self.makeRule(calls(allowed: true)),
      Self.makeRule(calls(allowed: false).filter { $0 != "clone" && $0 != "clone3" }, errno: 1),
    ]
    rules += Self.personalities.map { Self.makeRule(["personality"], where: ("EQ", $0, 0)) }
    rules += Self.socketRules + (createsNamespaces ? [] : Self.cloneRules)
    members = JSONObject()
    (members["defaultAction"], members["defaultErrnoRet"]) = ("SCMP_ACT_ERRNO", 38)
    members["syscalls"] = .array(rules)
  }

  /// The rules that allow every address family except AF_ALG (38) and AF_VSOCK (40). The kernel
  /// ignores the upper half of the argument, so an unbounded range would allow those two as well.
  private static var socketRules: [JSONValue] {
    let later = (Int64(38)...45).map { family in
      makeRule(["socket"], errno: family == 38 || family == 40 ? 1 : nil, where: ("EQ", family, 0))
    }
    return [makeRule(["socket"], where: ("LT", 38, 0))] + later
  }

  /// The rules that deny creating namespaces with clone and clone3. A filter cannot read the flags
  /// of clone3, so that call fails with ENOSYS, which makes the C library fall back to clone.
  private static var cloneRules: [JSONValue] {
    let flags = (0..<32).map { Int64(1) << $0 }.filter { $0 & namespaceFlags != 0 }
    return [
      makeRule(["clone3"], errno: 38), makeRule(["clone"], where: ("MASKED_EQ", namespaceFlags, 0)),
    ] + flags.map { makeRule(["clone"], errno: 1, where: ("MASKED_EQ", $0, $0)) }
  }

  /// Returns a rule that makes the calls fail with `errno`, or allows them if `errno` is nil. An
  /// optional condition applies to their first argument.
  private static func makeRule(
    _ names: [String], errno: Int64? = nil,
    where test: (op: String, value: Int64, masked: Int64)? = nil
  ) -> JSONValue {
    let arguments = test.map { test -> JSONValue in
      [
        [
          "index": 0, "op": .string("SCMP_CMP_" + test.op), "value": .integer(test.value),
          "valueTwo": .integer(test.masked),
        ]
      ]
    }
    return .objectOmittingNils([
      "names": .strings(names),
      "action": .string(errno == nil ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO"),
      "errnoRet": errno.map { .integer($0) }, "args": arguments,
    ])
  }
}

import Base
import JSON

/// Derives `RuntimeDefault` from the distribution's profile. That is written for Podman, and allows
/// system calls that containerd's default denies.
extension SeccompProfile {
  /// The built-in `Localhost` profile for image builds, which also allows namespaces and mounts.
  public static let buildsName = "keelson.dev/builds"

  private static let namespaceCalls = """
    clone clone3 unshare setns mount umount umount2 mount_setattr move_mount open_tree \
    open_tree_attr fsconfig fsmount fsopen fspick
    """

  /// System calls that are allowed only with one of the listed capabilities.
  private static let restrictions: [(calls: String, capabilities: [String])] = [
    ("add_key keyctl request_key io_uring_enter io_uring_register io_uring_setup", []),
    ("get_mempolicy mbind set_mempolicy set_mempolicy_home_node", ["SYS_NICE"]),
    ("pidfd_getfd", ["SYS_PTRACE"]), ("reboot", ["SYS_BOOT"]), ("syslog", ["SYS_ADMIN", "SYSLOG"]),
    ("fanotify_init sethostname setdomainname", ["SYS_ADMIN"]),
  ]

  /// The CLONE_NEW* flags of clone(2).
  private static let namespaceFlags: Int64 = 0x7E02_0000

  /// The profile without the calls that containerd denies to a container with these settings.
  public func restricted(for security: ContainerSecurityContext, allowsNamespaces: Bool)
    -> SeccompProfile
  {
    var restrictions = Self.restrictions
    if !allowsNamespaces {
      restrictions += [(Self.namespaceCalls, ["SYS_ADMIN"]), ("pivot_root", [])]
    }
    let denied = restrictions.filter {
      !$0.capabilities.contains(where: security.capabilities.containsCapability)
    }
    .flatMap { $0.calls.split(byte: " ").map(String.init) }
    let replaced = Set(denied + ["socket"])
    var rules = (members["syscalls"]?.array ?? []).compactMap { rule -> JSONValue? in
      let names = (rule["names"]?.stringElements ?? []).filter { !replaced.contains($0) }
      guard var rule = rule.object, !names.isEmpty else { return nil }
      rule["names"] = .strings(names)
      return .object(rule)
    }
    rules.append(Self.makeRule(denied.filter { $0 != "clone" && $0 != "clone3" }, errno: 1))
    rules += Self.socketRules
    if replaced.contains("clone") { rules += Self.cloneRules }
    var profile = self
    profile.members["syscalls"] = .array(rules)
    return profile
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

import Base
import JSON
import Objects

/// The baseline level, which forbids known privilege escalations.
extension PodSecurityChecks {
  /// The baseline controls. The restricted level replaces three of them with stricter ones.
  var baseline: [Violation?] {
    let isRestricted = standard.level == .restricted
    return [
      appArmor, isRestricted && standard.isAtLeast(22) ? nil : capabilities, hostNamespaces,
      isRestricted ? nil : hostPaths, hostPorts, probeHosts, privileged,
      isRelaxedForUserNamespace && !isRestricted ? nil : procMount, seLinux,
      !standard.isAtLeast(19) ? seccompAnnotations : isRestricted ? nil : seccomp, sysctls,
      hostProcess, processRuntime,
    ]
  }

  private static func isConfining(_ profileType: JSONValue) -> Bool {
    profileType == "RuntimeDefault" || profileType == "Localhost"
  }

  private static func assignment(_ annotation: JSONObject.Member) -> String {
    "\(annotation.name)=\(GoText.quoted(annotation.value.string ?? ""))"
  }

  private var appArmor: Violation? {
    var (names, values) = setters(of: "appArmorProfile", "type") { !Self.isConfining($0) }
    let annotated = annotations.filter { annotation in
      let profile = annotation.value.string ?? ""
      return annotation.name.hasPrefix(AppArmorAnnotation.prefix)
        && !["", "runtime/default"].contains(profile) && !profile.hasPrefix("localhost/")
    }
    if !annotated.isEmpty { names.append(Self.plural("annotation", annotated.count)) }
    guard !names.isEmpty else { return nil }
    let profiles = Self.distinct(values) + annotated.map(Self.assignment).sorted()
    return Violation(
      Self.plural("forbidden AppArmor profile", profiles.count),
      "\(names.joined(separator: " and ")) must not set AppArmor profile type to "
        + Self.quoted(profiles))
  }

  private static let defaultCapabilities: Set<JSONValue> = [
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE",
    "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
  ]

  private var capabilities: Violation? {
    addedCapabilities(beyond: Self.defaultCapabilities).map {
      Violation("non-default capabilities", $0)
    }
  }

  /// Describes the containers that add capabilities beyond the allowed ones, or returns nil if none
  /// does.
  func addedCapabilities(beyond allowed: Set<JSONValue>) -> String? {
    func added(_ container: JSONValue) -> [JSONValue] {
      (Self.setting(["capabilities", "add"], of: container)?.array ?? []).filter {
        !allowed.contains($0)
      }
    }
    return containers { !added($0).isEmpty }.map {
      "\($0) must not include \(Self.quoted(Self.distinct(containers.flatMap(added)))) in "
        + "securityContext.capabilities.add"
    }
  }

  private var hostNamespaces: Violation? {
    let shared = ["hostNetwork", "hostPID", "hostIPC"].filter { spec[$0] == true }
    guard !shared.isEmpty else { return nil }
    return Violation("host namespaces", shared.map { "\($0)=true" }.joined(separator: ", "))
  }

  private var hostPaths: Violation? {
    Self.named("volume", (spec["volumes"]?.array ?? []).filter { $0["hostPath"] != nil }).map {
      Violation("hostPath volumes", $0)
    }
  }

  private var hostPorts: Violation? {
    func ports(_ container: JSONValue) -> [JSONValue] {
      (container["ports"]?.array ?? []).compactMap { $0["hostPort"] }.filter { $0 != 0 }
    }
    let users = containers.filter { !ports($0).isEmpty }
    let numbers = Self.distinct(users.flatMap(ports))
    return Self.named("container", users).map {
      Violation(
        "hostPort",
        "\($0) \(users.count == 1 ? "uses" : "use") \(Self.plural("hostPort", numbers.count)) "
          + numbers.joined(separator: ", "))
    }
  }

  /// Probe and lifecycle hosts are restricted because the node connects to them on behalf of the
  /// pod.
  private var probeHosts: Violation? {
    guard standard.minorVersion ?? KubernetesVersion.minor >= 34 else { return nil }
    func hosts(_ container: JSONValue) -> [JSONValue] {
      let handlers =
        ["livenessProbe", "readinessProbe", "startupProbe"].map { container[$0] }
        + ["postStart", "preStop"].map { container["lifecycle"]?[$0] }
      return handlers.flatMap { [$0?["httpGet"], $0?["tcpSocket"]] }.compactMap { $0?["host"] }
        .filter { $0 != "" }
    }
    return containers { !hosts($0).isEmpty }.map {
      Violation(
        "probe or lifecycle host",
        "\($0) must not set the host to \(Self.quoted(Self.distinct(containers.flatMap(hosts))))")
    }
  }

  /// Builds the violation for the pod or containers that set a field, or returns nil if there are
  /// none.
  func mustNotSet(_ names: [String], _ setting: String, reason: String) -> Violation? {
    guard !names.isEmpty else { return nil }
    return Violation(reason, "\(names.joined(separator: " and ")) must not set \(setting)")
  }

  private var privileged: Violation? {
    mustNotSet(
      setters(of: "privileged") { $0 == true }.names, "securityContext.privileged=true",
      reason: "privileged")
  }

  private var procMount: Violation? {
    let (names, values) = setters(of: "procMount") { $0 != "Default" }
    return mustNotSet(
      names, "securityContext.procMount to \(Self.quoted(Self.distinct(values)))",
      reason: "procMount")
  }

  private var seLinux: Violation? {
    let allowed: [JSONValue] =
      ["", "container_t", "container_init_t", "container_kvm_t"]
      + (standard.isAtLeast(31) ? ["container_engine_t"] : [])
    func has(_ field: String, _ options: JSONValue) -> Bool { options[field] ?? "" != "" }
    let (names, values) = setters(of: "seLinuxOptions") {
      !allowed.contains($0["type"] ?? "") || has("user", $0) || has("role", $0)
    }
    guard !names.isEmpty else { return nil }
    let types = Self.distinct(values.compactMap { $0["type"] }.filter { !allowed.contains($0) })
    var problems =
      types.isEmpty ? [] : ["\(Self.plural("type", types.count)) \(Self.quoted(types))"]
    for field in ["user", "role"] where values.contains(where: { has(field, $0) }) {
      problems.append("\(field) may not be set")
    }
    return Violation(
      "seLinuxOptions",
      "\(names.joined(separator: " and ")) set forbidden securityContext.seLinuxOptions: "
        + problems.joined(separator: "; "))
  }

  var seccomp: Violation? {
    let (names, values) = setters(of: "seccompProfile", "type") { !Self.isConfining($0) }
    return mustNotSet(
      names, "securityContext.seccompProfile.type to \(Self.quoted(Self.distinct(values)))",
      reason: "seccompProfile")
  }

  /// Before Kubernetes 1.19, annotations chose the profile.
  private var seccompAnnotations: Violation? {
    let keys = Set(
      containers.map {
        "container.seccomp.security.alpha.kubernetes.io/\($0["name"]?.string ?? "")"
      }
        + ["seccomp.security.alpha.kubernetes.io/pod"])
    let forbidden = annotations.filter { annotation in
      let profile = annotation.value.string ?? ""
      return keys.contains(annotation.name) && !profile.hasPrefix("localhost/")
        && !["runtime/default", "docker/default"].contains(profile)
    }
    guard !forbidden.isEmpty else { return nil }
    return Violation(
      "seccompProfile",
      "forbidden \(Self.plural("annotation", forbidden.count)) "
        + forbidden.map(Self.assignment).sorted().joined(separator: ", "))
  }

  /// The safe sysctls, each with the first minor version that allows it.
  private static let safeSysctls = [
    "kernel.shm_rmid_forced": 0, "net.ipv4.ip_local_port_range": 0, "net.ipv4.tcp_syncookies": 0,
    "net.ipv4.ping_group_range": 0, "net.ipv4.ip_unprivileged_port_start": 0,
    "net.ipv4.ip_local_reserved_ports": 27, "net.ipv4.tcp_keepalive_time": 29,
    "net.ipv4.tcp_fin_timeout": 29, "net.ipv4.tcp_keepalive_intvl": 29,
    "net.ipv4.tcp_keepalive_probes": 29, "net.ipv4.tcp_rmem": 32, "net.ipv4.tcp_wmem": 32,
  ]

  private var sysctls: Violation? {
    let names = (Self.setting(["sysctls"], of: spec)?.array ?? []).map { $0["name"]?.string ?? "" }
      .filter { Self.safeSysctls[$0].map(standard.isAtLeast) != true }
    return names.isEmpty ? nil : Violation("forbidden sysctls", names.joined(separator: ", "))
  }

  private var hostProcess: Violation? {
    mustNotSet(
      setters(of: "windowsOptions", "hostProcess") { $0 == true }.names,
      "securityContext.windowsOptions.hostProcess=true", reason: "hostProcess")
  }

  /// A request to run the pod's commands directly on the host, which only Keelson offers.
  private var processRuntime: Violation? {
    if runtimeHandler == "process" {
      return Violation(
        "host process", "pod must not use a RuntimeClass with the handler \"process\"")
    }
    return containers { $0["image"] == "none" }.map {
      Violation("host process", "\($0) must not use the image \"none\"")
    }
  }
}

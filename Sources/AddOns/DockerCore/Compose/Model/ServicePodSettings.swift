import Base
import JSON
import KubeClientCore
import Objects

/// The keys of a service that map directly to fields of its pod, and involve no other object.
struct ServicePodSettings {
  private(set) var pod = CoreV1.PodSpec.empty
  private(set) var container = CoreV1.Container.empty
  private(set) var annotations: [String: String] = [:]
  /// An address may be `host-gateway`, which is resolved only when the node is known.
  private(set) var hosts: [(name: String, address: String)] = []
  private(set) var findings: [ComposeFinding] = []

  init(_ service: ComposeField, hostNamespaces: Set<SharedNamespaces.Kind>) throws(ComposeFinding) {
    try readProcessSettings(service)
    try readResources(service)
    try readNamespaces(service, ofHost: hostNamespaces)
    try readHostnames(service)
    try readSecurityContext(service)
  }

  private mutating func readProcessSettings(_ service: ComposeField) throws(ComposeFinding) {
    container.json["workingDir"] = .optionalString(try service["working_dir"]?.text())
    if let runtime = try service["runtime"]?.text(), !["", "runc"].contains(runtime) {
      pod.runtimeClassName = runtime
    }
    container.tty = try service["tty"]?.boolean() ?? false
    container.stdin = try service["stdin_open"]?.boolean() ?? false
    let policy = try service["pull_policy"]?.text() ?? ""
    container.imagePullPolicy = ["always": "Always", "never": "Never"][policy] ?? "IfNotPresent"
    pod.terminationGracePeriodSeconds = Int64(try service["stop_grace_period"]?.seconds() ?? 10)
    if let signal = try service["stop_signal"]?.text().uppercased() {
      container.lifecycle = .init { $0.stopSignal = "SIG" + signal.trimmingPrefix("SIG") }
      pod.os = .init { $0.name = "linux" }
    }
  }

  private mutating func readResources(_ service: ComposeField) throws(ComposeFinding) {
    func amounts(cores: ComposeField?, memory: ComposeField?) throws(ComposeFinding) -> JSONObject {
      var amounts = JSONObject()
      if let count = try cores?.millicores(), count > 0 { amounts["cpu"] = .string("\(count)m") }
      if let count = try memory?.byteCount(), count > 0 {
        amounts["memory"] = .quantity(bytes: count)
      }
      return amounts
    }
    let resources = service["deploy"]?["resources"]
    let (limitFields, reservations) = (resources?["limits"], resources?["reservations"])
    let limits = try amounts(
      cores: limitFields?["cpus"] ?? service["cpus"],
      memory: limitFields?["memory"] ?? service["mem_limit"])
    var requests = try amounts(
      cores: reservations?["cpus"], memory: reservations?["memory"] ?? service["mem_reservation"])
    // Kubernetes would request the full limit by default, but Docker reserves nothing.
    for limit in limits.members { requests[limit.name] = requests[limit.name] ?? "0" }
    container.resources = .init { ($0.limits, $0.requests) = (.init(limits), .init(requests)) }
  }

  private mutating func readNamespaces(_ service: ComposeField, ofHost: Set<SharedNamespaces.Kind>)
    throws(ComposeFinding)
  {
    pod.hostNetwork = ofHost.contains(.network)
    pod.hostPID = ofHost.contains(.pid)
    pod.hostIPC = ofHost.contains(.ipc)
    // With a shared PID namespace, the pod's init process reaps orphaned processes, and the command
    // does not run as PID 1.
    if try service["init"]?.boolean() == true, !pod.hostPID { pod.shareProcessNamespace = true }
  }

  private mutating func readHostnames(_ service: ComposeField) throws(ComposeFinding) {
    if pod.hostNetwork {
      pod.dnsPolicy = "ClusterFirstWithHostNet"
    } else if let field = service["hostname"], field.json != "" {
      let name = KubernetesNames.dnsLabel(try field.text().splitOnce(at: ".").head)
      pod.json["hostname"] = .string(name)
      if try name != field.text() {
        findings.append(field.warning("the pod's hostname must be a DNS label; using \(name)"))
      }
    }
    if let servers = service["dns"] {
      findings.append(
        servers.warning(
          "has no effect: the cluster DNS server forwards queries to the host's DNS servers"))
    }
    let options = try (service["dns_opt"]?.stringList() ?? []).map { $0.splitOnce(at: ":") }
      .map {
        JSONValue.omittingEmpty(["name": .string($0.head), "value": .optionalString($0.tail)])
      }
    pod.json["dnsConfig"] = .omittingEmpty([
      "searches": .stringArray(try service["dns_search"]?.stringList() ?? []),
      "options": .array(options),
    ])
    for host in service["extra_hosts"]?.members ?? [] {
      hosts += try host.stringList().map {
        (host.name.lowercased(), $0.filter { !"[] ".contains($0) })
      }
    }
  }

  private mutating func readSecurityContext(_ service: ComposeField) throws(ComposeFinding) {
    func capabilities(_ key: String) throws(ComposeFinding) -> [String] {
      try service[key]?.stringList().map { String($0.uppercased().trimmingPrefix("CAP_")) } ?? []
    }
    var context = CoreV1.SecurityContext(try parseUserIDs(service["user"]?.text() ?? ""))
    if try service["privileged"]?.boolean() == true { context.privileged = true }
    if let rules = service["device_cgroup_rules"], rules.json != [], context.privileged != true {
      findings.append(rules.unsupportedError("list the device files under `devices`"))
    }
    if try service["read_only"]?.boolean() == true { context.readOnlyRootFilesystem = true }
    let (added, dropped) = (try capabilities("cap_add"), try capabilities("cap_drop"))
    context.capabilities = .init { ($0.add, $0.drop) = (added, dropped) }
    // Use the default seccomp profile, because Docker filters system calls by default.
    context.seccompProfile = .init { $0.type = "RuntimeDefault" }
    for option in try service["security_opt"]?.list() ?? [] {
      switch try option.text().replacing(bytes: "=", with: ":").splitOnce(at: ":") {
      case ("no-new-privileges", let value): context.allowPrivilegeEscalation = value == "false"
      case ("seccomp", "unconfined"): context.seccompProfile?.type = "Unconfined"
      case ("apparmor", "unconfined"): context.appArmorProfile = .init { $0.type = "Unconfined" }
      case ("label", "disable"): break
      case ("apparmor", let profile?):
        context.appArmorProfile = .init { ($0.type, $0.localhostProfile) = ("Localhost", profile) }
      default: findings.append(option.unsupportedError(try option.text()))
      }
    }
    container.securityContext = .init(value: .omittingEmpty(context.value))
    let groups = try service["group_add"]?.stringList() ?? []
    let names = groups.filter { Int($0) == nil }.joined(separator: ",")
    if !names.isEmpty { annotations[DockerCompatibility.groupsAnnotation] = names }
    pod.json["securityContext"] = .omittingEmpty([
      "supplementalGroups": .array(groups.compactMap { Int($0) }.map { .integer($0) }),
      "sysctls": .nameValueList(try service["sysctls"]?.dictionary() ?? [:]),
    ])
  }

  /// Returns the security context for a `user` setting. Kubernetes accepts only numeric IDs, so the
  /// node resolves names from the image's user database.
  private mutating func parseUserIDs(_ written: String) -> JSONObject {
    var context = JSONObject()
    for (key, part) in zip(["runAsUser", "runAsGroup"], written.split(byte: ":")) {
      guard let number = part == "root" ? 0 : Int(part) else {
        annotations["keelson.dev/image-user"] = written
        return JSONObject()
      }
      context[key] = .integer(number)
    }
    return context
  }
}

import JSON
import Objects

/// What a process on the host cannot be given. A field stands here as known once it is honoured, or
/// changes nothing about what runs; whatever else a pod asks for is refused by its name, also what
/// later versions of Kubernetes add.
enum ProcessFields {
  /// Honoured, or of no concern to what runs: who may run where, and what reconcilers read.
  static let podFields: Set<String> = [
    "activeDeadlineSeconds", "affinity", "automountServiceAccountToken", "containers",
    "enableServiceLinks", "ephemeralContainers", "imagePullSecrets", "initContainers", "nodeName",
    "nodeSelector", "os", "overhead", "preemptionPolicy", "priority", "priorityClassName",
    "readinessGates", "restartPolicy", "runtimeClassName", "schedulerName", "schedulingGates",
    "serviceAccount",
    "serviceAccountName", "terminationGracePeriodSeconds", "tolerations",
    "topologySpreadConstraints",
    // All processes of a host share these anyway.
    "hostIPC", "hostNetwork", "hostPID", "shareProcessNamespace",
    // Names of the pod in the cluster's DNS. `HOSTNAME` is not set by them.
    "hostname", "subdomain",
  ]

  static let containerFields: Set<String> = [
    "args", "command", "env", "envFrom", "image", "imagePullPolicy", "livenessProbe", "name",
    "ports", "readinessProbe", "resizePolicy", "resources", "restartPolicy", "startupProbe",
    "terminationMessagePath", "terminationMessagePolicy", "workingDir",
  ]

  /// Values that ask for what every process on the host has, by field.
  private static let defaultValues: [String: Set<String>] = [
    "dnsPolicy": ["ClusterFirst", "ClusterFirstWithHostNet", "Default"], "procMount": ["Default"],
  ]

  /// Asked for by default, or what a process has without being given it.
  private static let defaultFlags: [String: Bool] = [
    "hostUsers": true, "allowPrivilegeEscalation": true,
  ]

  /// The paths of the fields that a process does not get, in their order.
  static func unsupported(in spec: JSONValue?) -> [String] {
    guard let spec else { return [] }
    let tokens = tokenVolumes(spec)
    var fields: [String] = []
    for member in spec.object?.members ?? [] where !podFields.contains(member.name) {
      let path = "spec.\(member.name)"
      switch member.name {
      case "volumes":
        for (index, volume) in (member.value.array ?? []).enumerated()
        where !tokens.contains(volume["name"]?.string ?? "") {
          fields.append("\(path)[\(index)]")
        }
      case "securityContext": fields += security(member.value, path)
      default: if !isDefault(member) { fields.append(path) }
      }
    }
    for list in ["initContainers", "containers"] {
      for (index, container) in (spec[list]?.array ?? []).enumerated() {
        fields += unsupported(inContainer: container, "spec.\(list)[\(index)]", tokens: tokens)
      }
    }
    return fields
  }

  private static func unsupported(
    inContainer container: JSONValue, _ containerPath: String, tokens: Set<String>
  ) -> [String] {
    var fields: [String] = []
    for member in container.object?.members ?? [] where !containerFields.contains(member.name) {
      let path = "\(containerPath).\(member.name)"
      switch member.name {
      case "volumeMounts":
        for (index, mount) in (member.value.array ?? []).enumerated()
        where !tokens.contains(mount["name"]?.string ?? "") {
          fields.append("\(path)[\(index)]")
        }
      case "securityContext": fields += security(member.value, path)
      case "lifecycle":
        for hook in member.value.object?.members ?? []
        where !["postStart", "preStop"].contains(hook.name) && !isDefault(hook) {
          fields.append("\(path).\(hook.name)")
        }
      default: if !isDefault(member) { fields.append(path) }
      }
    }
    return fields
  }

  /// The volume that the ServiceAccount admission gives every pod, wanted or not: were it refused,
  /// no pod would run.
  private static func tokenVolumes(_ spec: JSONValue) -> Set<String> {
    let names = CoreV1.PodSpec(value: spec).volumes.filter { $0.projected != nil }.map(\.name)
    return Set(names.filter { $0.hasPrefix("kube-api-access-") })
  }

  private static func security(_ context: JSONValue, _ path: String) -> [String] {
    (context.object?.members ?? []).filter { member in
      !isDefault(member) && member.value["type"]?.string != "Unconfined"
    }.map { "\(path).\($0.name)" }
  }

  /// Whether the field asks for nothing, or for what a process has anyway.
  static func isDefault(_ member: JSONObject.Member) -> Bool {
    if let flag = member.value.bool { return flag == defaultFlags[member.name] ?? false }
    if let text = member.value.string {
      return text.isEmpty || defaultValues[member.name]?.contains(text) == true
    }
    if let list = member.value.array { return list.isEmpty }
    if let object = member.value.object { return object.members.isEmpty }
    return member.value.isNull
  }
}

import JSON
import Objects

/// Finds the pod fields that host processes do not support. A field is listed here if it is
/// supported or does not affect what runs. Any other field is rejected by name, including those
/// that later versions of Kubernetes add.
enum HostProcessFieldSupport {
  /// Fields that are supported, or that only the scheduler and reconcilers use.
  static let podFields: Set<String> = [
    "activeDeadlineSeconds", "affinity", "automountServiceAccountToken", "containers",
    "enableServiceLinks", "ephemeralContainers", "imagePullSecrets", "initContainers", "nodeName",
    "nodeSelector", "os", "overhead", "preemptionPolicy", "priority", "priorityClassName",
    "readinessGates", "restartPolicy", "runtimeClassName", "schedulerName", "schedulingGates",
    "serviceAccount", "serviceAccountName", "terminationGracePeriodSeconds", "tolerations",
    "topologySpreadConstraints",
    // All processes of a host share these namespaces anyway.
    "hostIPC", "hostNetwork", "hostPID", "shareProcessNamespace",
    // The pod's names in the cluster's DNS. They do not set `HOSTNAME`.
    "hostname", "subdomain",
  ]

  static let containerFields: Set<String> = [
    "args", "command", "env", "envFrom", "image", "imagePullPolicy", "livenessProbe", "name",
    "ports", "readinessProbe", "resizePolicy", "resources", "restartPolicy", "startupProbe",
    "terminationMessagePath", "terminationMessagePolicy", "workingDir",
  ]

  /// The values of string fields that describe how a host process behaves anyway.
  private static let defaultValues: [String: Set<String>] = [
    "dnsPolicy": ["ClusterFirst", "ClusterFirstWithHostNet", "Default"], "procMount": ["Default"],
  ]

  /// The boolean fields that are true by default, or for every host process.
  private static let defaultFlags: [String: Bool] = [
    "hostUsers": true, "allowPrivilegeEscalation": true,
  ]

  /// Returns the paths of the fields that host processes do not support, in order.
  static func unsupportedFieldPaths(in spec: CoreV1.PodSpec) -> [String] {
    let tokens = tokenVolumeNames(spec)
    var fields: [String] = []
    for member in spec.json.members where !podFields.contains(member.name) {
      let path = "spec.\(member.name)"
      switch member.name {
      case "volumes":
        for (index, volume) in (member.value.array ?? []).enumerated()
        where !tokens.contains(CoreV1.Volume(value: volume).name) {
          fields.append("\(path)[\(index)]")
        }
      case "securityContext": fields += unsupportedSecurityFields(member.value, path)
      default: if !hasDefaultValue(member) { fields.append(path) }
      }
    }
    for list in ["initContainers", "containers"] {
      for (index, container) in (spec.json[list]?.array ?? []).enumerated() {
        fields += unsupportedFieldPaths(
          inContainer: container, "spec.\(list)[\(index)]", tokens: tokens)
      }
    }
    return fields
  }

  private static func unsupportedFieldPaths(
    inContainer container: JSONValue, _ containerPath: String, tokens: Set<String>
  ) -> [String] {
    var fields: [String] = []
    for member in container.object?.members ?? [] where !containerFields.contains(member.name) {
      let path = "\(containerPath).\(member.name)"
      switch member.name {
      case "volumeMounts":
        for (index, mount) in (member.value.array ?? []).enumerated()
        where !tokens.contains(CoreV1.VolumeMount(value: mount).name) {
          fields.append("\(path)[\(index)]")
        }
      case "securityContext": fields += unsupportedSecurityFields(member.value, path)
      case "lifecycle":
        for hook in member.value.object?.members ?? []
        where !["postStart", "preStop"].contains(hook.name) && !hasDefaultValue(hook) {
          fields.append("\(path).\(hook.name)")
        }
      default: if !hasDefaultValue(member) { fields.append(path) }
      }
    }
    return fields
  }

  /// Returns the token volumes that ServiceAccount admission adds to every pod. Rejecting them
  /// would reject all pods.
  private static func tokenVolumeNames(_ spec: CoreV1.PodSpec) -> Set<String> {
    let names = spec.volumes.filter { $0.projected != nil }.map(\.name)
    return Set(names.filter { $0.hasPrefix("kube-api-access-") })
  }

  private static func unsupportedSecurityFields(_ context: JSONValue, _ path: String) -> [String] {
    (context.object?.members ?? []).filter { member in
      !hasDefaultValue(member) && member.value["type"]?.string != "Unconfined"
    }.map { "\(path).\($0.name)" }
  }

  /// Whether the field is empty, or has the value that a host process has anyway.
  static func hasDefaultValue(_ member: JSONObject.Member) -> Bool {
    if let flag = member.value.bool { return flag == defaultFlags[member.name] ?? false }
    if let text = member.value.string {
      return text.isEmpty || defaultValues[member.name]?.contains(text) == true
    }
    if let list = member.value.array { return list.isEmpty }
    if let object = member.value.object { return object.members.isEmpty }
    return member.value.isNull
  }
}

import JSON

/// The pod fields that the container runtime supports. Any other field is rejected by name,
/// including those that later versions of Kubernetes add. Each decoder does the same for its nested
/// fields.
enum ContainerFields {
  private static let podFields = ProcessFields.podFields.union([
    "dnsConfig", "dnsPolicy", "hostAliases", "hostUsers", "hostnameOverride", "resourceClaims",
    "resources", "securityContext",
    "setHostnameAsFQDN", "volumes",
  ])

  private static let containerFields = ProcessFields.containerFields.union([
    "lifecycle", "restartPolicyRules", "securityContext", "stdin", "stdinOnce",
    "targetContainerName", "tty",
    "volumeDevices", "volumeMounts",
  ])

  static func check(pod spec: PodReader) throws(PodError) {
    try check(spec, known: podFields)
  }

  static func check(container: PodReader) throws(PodError) {
    try check(container, known: containerFields)
    try check(
      container["lifecycle"],
      known: ["postStart", "preStop", "stopSignal"])
  }

  private static func check(_ reader: PodReader, known: Set<String>) throws(PodError) {
    let others = (reader.value.object?.members ?? []).filter {
      !known.contains($0.name) && !ProcessFields.isDefault($0)
    }
    if !others.isEmpty { throw .unsupported(fields: others.map { "\(reader.path).\($0.name)" }) }
  }
}

import JSON

/// The pod fields that the container runtime supports. Any other field is rejected by name, even
/// one that a later version of Kubernetes adds. Each decoder does the same for its nested fields.
enum SupportedContainerFields {
  private static let podFields = HostProcessFieldSupport.podFields.union([
    "dnsConfig", "dnsPolicy", "hostAliases", "hostUsers", "hostnameOverride", "resourceClaims",
    "resources", "securityContext", "setHostnameAsFQDN", "volumes",
  ])

  private static let containerFields = HostProcessFieldSupport.containerFields.union([
    "lifecycle", "restartPolicyRules", "securityContext", "stdin", "stdinOnce",
    "targetContainerName", "tty", "volumeDevices", "volumeMounts",
  ])

  static func checkSupported(pod spec: PodReader) throws(PodError) {
    try rejectUnknownFields(spec, known: podFields)
  }

  static func checkSupported(container: PodReader) throws(PodError) {
    try rejectUnknownFields(container, known: containerFields)
    try rejectUnknownFields(container["lifecycle"], known: ["postStart", "preStop", "stopSignal"])
  }

  private static func rejectUnknownFields(_ reader: PodReader, known: Set<String>) throws(PodError)
  {
    let others = (reader.value.object?.members ?? []).filter {
      !known.contains($0.name) && !HostProcessFieldSupport.hasDefaultValue($0)
    }
    if !others.isEmpty { throw .unsupported(fields: others.map { "\(reader.path).\($0.name)" }) }
  }
}

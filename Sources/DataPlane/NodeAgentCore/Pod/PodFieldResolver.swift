import Base
import JSON
import Objects

/// Resolves the environment variables of a pod's containers, including references to pod fields,
/// the node, ConfigMaps and Secrets (core/v1 EnvVarSource; the kubelet's makeEnvironmentVariables).
struct PodFieldResolver {
  let pod: CoreV1.Pod
  let uid: String
  let decodingContext: PodDecodingContext

  var containerCount: Int { pod.spec.allContainers.count }

  /// Returns `base` followed by the container's variables, which may refer to it and override it. A
  /// host process keeps the variables of its first start, even if their sources change.
  func resolveEnvironment(of container: PodReader, over base: [EnvironmentVariable] = [])
    throws(PodError) -> VariableExpansion
  {
    let declared = CoreV1.Container(container)
    if let original = decodingContext.startedEnvironments[declared.name],
      !declared.envFrom.isEmpty || declared.env.contains(where: { $0.valueFrom != nil })
    {
      return VariableExpansion(original)
    }
    var environment = VariableExpansion(containerCount: containerCount)
    for variable in base {
      try environment.defineVariable(
        variable.name, variable.value, field: "spec.enableServiceLinks")
    }
    try addEnvFrom(of: container, to: &environment)
    for element in try container["env"].list() {
      let name = try element["name"].requiredText()
      guard let source = element["valueFrom"].ifPresent else {
        let text = try element["value"].optionalText() ?? ""
        let value = try environment.expand(text, field: element.path)
        try environment.defineVariable(name, value, field: element.path)
        continue
      }
      if let value = try resolveValue(of: source, for: container) {
        try environment.defineVariable(name, value, field: element.path)
      }
    }
    return environment
  }

  /// Returns nil if the variable must not be set.
  private func resolveValue(
    of source: PodReader, for container: PodReader
  ) throws(PodError) -> String? {
    if let reader = source["fieldRef"].ifPresent {
      let path = try reader["fieldPath"].requiredText()
      guard let value = self.downwardAPIValue(path) else {
        throw reader["fieldPath"].expectationError("a field that the downward API supports")
      }
      return value
    }
    if let reader = source["resourceFieldRef"].ifPresent {
      if let amount = try resolveResourceField(reader, for: container) { return amount }
    }
    for (name, kind) in [("configMapKeyRef", Kind.configMap), ("secretKeyRef", .secret)] {
      guard let reader = source[name].ifPresent else { continue }
      return try referencedKeyValue(reader, of: kind)
    }
    if let selector = CoreV1.EnvVarSource(source).fileKeyRef, let files = decodingContext.files {
      let file = VolumeEnvironmentFile(selector)
      let value = try file.value(of: selector.key, in: files[file] ?? Bytes())
      guard value == nil, selector.optional != true else { return value }
      throw .unavailable(
        "the file \"\(file.path)\" in the volume \"\(file.volume)\" "
          + (files[file] == nil ? "does not exist" : "has no key \"\(selector.key)\""))
    }
    if decodingContext.isHollow || decodingContext.isAdopted { return nil }
    let field = source.memberNames.first
    throw .unsupported(fields: [source.path + (field.map { "." + $0 } ?? "")])
  }

  // MARK: - ConfigMaps and Secrets

  private var namespace: String { pod.metadata.namespaceOrDefault }

  /// Returns an object's data. Returns nil if the object is optional and missing, has not been read
  /// yet, or the node is hollow.
  private func referencedData(_ reader: PodReader, of kind: Kind) throws(PodError)
    -> [String: Bytes]?
  {
    guard let sources = decodingContext.configSources, !decodingContext.isHollow else { return nil }
    let name = try reader["name"].requiredText()
    if let key = PodConfigSources.key(kind, name, in: namespace), let values = sources[key] {
      return values
    }
    if CoreV1.ConfigMapEnvSource(reader).optional == true { return nil }
    throw .unavailable("\(kind == .secret ? "secret" : "configmap") \"\(name)\" not found")
  }

  private func referencedKeyValue(_ reader: PodReader, of kind: Kind) throws(PodError) -> String? {
    guard let values = try referencedData(reader, of: kind) else { return nil }
    let entry = try reader["key"].requiredText()
    let name = try reader["name"].requiredText()
    let keyDescription =
      "key \(entry) in \(kind == .secret ? "Secret" : "ConfigMap") \(namespace)/\(name)"
    guard let value = values[entry] else {
      if CoreV1.ConfigMapKeySelector(reader).optional == true { return nil }
      throw .unavailable("couldn't find " + keyDescription)
    }
    guard value.utf8 != nil, let text = Self.textIfNoNUL(value) else {
      throw .unavailable(
        keyDescription
          + " is binary data and cannot be used in an environment variable: mount it as a volume")
    }
    return text
  }

  /// Applies `envFrom`: every entry becomes a variable, and later objects override earlier ones.
  private func addEnvFrom(of container: PodReader, to environment: inout VariableExpansion)
    throws(PodError)
  {
    for source in try container["envFrom"].list() {
      let prefix = try source["prefix"].optionalText() ?? ""
      for (name, kind) in [("configMapRef", Kind.configMap), ("secretRef", .secret)] {
        guard let reader = source[name].ifPresent else { continue }
        guard let values = try referencedData(reader, of: kind) else { continue }
        for (entry, bytes) in values.sorted(by: { $0.key < $1.key }) {
          let name = prefix + entry
          if let value = Self.textIfNoNUL(bytes), Self.isValidVariableName(name) {
            try environment.defineVariable(name, value, field: source.path)
          } else {
            try environment.countAgainstLimit(
              bytes: name.utf8.count + bytes.count, field: source.path)
          }
        }
      }
    }
    environment.removeDuplicates()
  }

  /// Returns nil for a value that contains a NUL byte, which would terminate a variable.
  private static func textIfNoNUL(_ value: Bytes) -> String? {
    let text = value.text
    return text.utf8.contains(0) ? nil : text
  }

  /// Kubernetes' relaxed rule for variable names (IsRelaxedEnvVarName).
  private static func isValidVariableName(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != UInt8(ascii: "=") }
  }

  // MARK: - Fields

  /// Returns a downward API field (the kubelet's podFieldSelectorRuntimeValue); nil if unsupported.
  func downwardAPIValue(_ path: String) -> String? {
    let metadata = pod.metadata
    switch path {
    case "metadata.name": return metadata.name
    case "metadata.namespace": return namespace
    case "metadata.uid": return uid
    case "spec.nodeName": return decodingContext.node
    case "spec.serviceAccountName": return pod.spec.serviceAccountName
    case "status.hostIP": return decodingContext.addresses.host.first ?? ""
    case "status.hostIPs": return decodingContext.addresses.host.joined(separator: ",")
    case "status.podIP": return decodingContext.addresses.pod.first ?? ""
    case "status.podIPs": return decodingContext.addresses.pod.joined(separator: ",")
    default:
      for (list, map) in [("labels", metadata.labels), ("annotations", metadata.annotations)] {
        guard path.hasPrefix("metadata.\(list)['"), path.hasSuffix("']") else { continue }
        let key = path.dropFirst("metadata.\(list)['".count).dropLast(2)
        return map[String(key)] ?? ""
      }
      return nil
    }
  }

  // MARK: - Resources

  /// Resolves a `resourceFieldRef` such as `limits.cpu` in units of the divisor, rounded up. A
  /// missing limit defaults to the node's allocatable amount.
  func resolveResourceField(
    _ reader: PodReader, for container: PodReader
  ) throws(PodError) -> String? {
    let path = try reader["resource"].requiredText()
    let name = try reader["containerName"].optionalText() ?? ""
    let all = pod.spec.containers + pod.spec.initContainers
    let target = name.isEmpty ? CoreV1.Container(container) : all.first { $0.name == name }
    guard let target else {
      throw reader["containerName"].expectationError("the name of a container in the pod")
    }
    // The API server writes "0" if no divisor was specified.
    let specified = CoreV1.ResourceFieldSelector(reader).divisor ?? Quantity(1)
    let divisor = specified > .zero ? specified : Quantity(1)
    let parts = path.split(byte: ".", maxSplits: 1).map(String.init)
    guard parts.count == 2, ["limits", "requests"].contains(parts[0]) else {
      throw reader["resource"].expectationError("a resource such as limits.cpu")
    }
    let isLimit = parts[0] == "limits"
    var amounts = ResourceAmounts(isLimit ? target.resources.limits : target.resources.requests)
    // A container without a limit has that of its pod, or else that of the node.
    var podLimits = pod.spec.resources?.limits ?? .empty
    if let allocated = decodingContext.allocatedResources[target.name] {
      let kept = isLimit ? allocated.limits : allocated.requests
      (amounts.cpuMilli, amounts.memoryBytes) = (kept.cpuMillicores ?? 0, kept.memoryBytes ?? 0)
      // The allocated limits already include those that the container inherits.
      podLimits = .empty
    }
    switch parts[1] {
    case "cpu":
      let defaultLimit = podLimits["cpu"]?.milliValue ?? decodingContext.allocatable.cpuMilli
      let milli = amounts.cpuMilli == 0 && isLimit ? defaultLimit : amounts.cpuMilli
      return Self.roundedUpQuotientText(milli, divisor.milliValue)
    case "memory":
      let defaultLimit = podLimits["memory"]?.value ?? decodingContext.allocatable.memoryBytes
      let bytes = amounts.memoryBytes == 0 && isLimit ? defaultLimit : amounts.memoryBytes
      return Self.roundedUpQuotientText(bytes, divisor.value)
    case "ephemeral-storage":
      let containerBytes = amounts.ephemeralStorageBytes
      let bytes =
        containerBytes == 0 && isLimit
        ? decodingContext.allocatable.ephemeralStorageBytes : containerBytes
      return Self.roundedUpQuotientText(bytes, divisor.value)
    case let name where name.hasPrefix("hugepages-"):
      return Self.roundedUpQuotientText(amounts.amount(of: name), divisor.value)
    default: return nil
    }
  }

  private static func roundedUpQuotientText(_ amount: Int64, _ divisor: Int64) -> String {
    let divisor = max(1, divisor)
    return "\(amount / divisor + (amount % divisor == 0 ? 0 : 1))"
  }
}

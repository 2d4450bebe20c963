import Base
public import ClusterCore
import CommandKit
import ImageStoreCore
import NodeAgent
import NodeAgentCore
import Objects
import Registry

/// The node agent's flags for resource reservations, node registration, image garbage collection
/// and runtime handlers. They have the names and syntax of the kubelet's flags, where it has them.
struct NodeFlags {
  let values: FlagValues

  private static let memoryDefault = "20%:512Mi"

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "system-reserved", .repeated,
      help: "cpu, memory, ephemeral-storage and pid reserved for the host, such as "
        + "cpu=500m,memory=1Gi; an empty value reserves nothing (default, if no memory is "
        + "reserved: the smaller of 20% of the host's memory and 512Mi)")
    flags.declare(
      "kube-reserved", .repeated,
      help: "resources reserved for Keelson's components, in the same format as "
        + "--system-reserved; the two reservations are added")
    flags.declare(
      "pod-max-pids", .text, default: "50%",
      help: "maximum number of processes and threads in each pod, or a percentage of the host's "
        + "PIDs; -1 for no limit")
    flags.declare(
      "max-pods", .integer, default: "\(NodeResourceSettings().podsMax)",
      help: "maximum number of pods on this node")
    flags.declare(
      "node-labels", .repeated,
      help: "comma-separated KEY=VALUE labels to add when the Node object is created")
    flags.declare(
      "register-with-taints", .repeated,
      help: "comma-separated KEY=VALUE:EFFECT taints to add when the Node object is created")
    flags.declare(
      "node-external-ip", .repeated,
      help: "public IP address of a node behind 1:1 NAT; \"none\" removes it")
    let images = ImageGCPolicy()
    flags.declare(
      "image-gc-high-threshold", .integer, default: "\(images.highPercent)",
      help: "disk usage in percent at which image garbage collection starts; 100 disables it")
    flags.declare(
      "image-gc-low-threshold", .integer, default: "\(images.lowPercent)",
      help: "disk usage in percent at which image garbage collection stops")
    flags.declare(
      "minimum-image-ttl-duration", .duration, default: "2m",
      help: "minimum time that an image must be unused before it is garbage collected")
    flags.declare(
      "image-maximum-gc-age", .duration, default: "0s",
      help: "time after which an unused image is removed whatever the disk usage; 0s means never")
    flags.declare(
      "runtime-handler", .repeated,
      help: "RuntimeClass handler as NAME=PATH, where PATH is the absolute path of an OCI "
        + "runtime; can be repeated; runc, crun and nvidia are found automatically")
    flags.declare(
      "default-runtime", .text,
      help: "runtime handler for containers of pods that have no RuntimeClass (default: runc, "
        + "or crun if runc is not installed)")
  }

  func apply(to configuration: inout AgentConfiguration) throws(InvalidFlagError) {
    configuration.resources = try resources()
    configuration.registration.labels = try labels()
    configuration.registration.taints = try taints()
    configuration.registration.externalAddresses = try externalAddresses()
    configuration.imageGCPolicy = try imageGCPolicy()
    configuration.runtimeHandlers = try runtimeHandlers()
  }

  private func resources() throws(InvalidFlagError) -> NodeResourceSettings {
    var resources = NodeResourceSettings()
    for flag in ["system-reserved", "kube-reserved"] {
      for (name, amount) in try keyValuePairs(flag, example: "cpu=500m,memory=1Gi") {
        guard let resource = NodeResourceSettings.Resource(rawValue: name) else {
          throw InvalidFlagError(
            "--\(flag): cannot reserve \"\(name)\": expected cpu, memory, ephemeral-storage or pid")
        }
        guard resources.addReservation(resource, amount) else {
          throw InvalidFlagError(
            "--\(flag): invalid amount \"\(amount)\" for \(name): expected a non-negative "
              + "quantity, such as cpu=500m, memory=1Gi or pid=1000")
        }
      }
    }
    let isDisabled =
      values.isGiven("system-reserved") && values.listValue("system-reserved").isEmpty
    if !isDisabled, !resources.hasReservation(.memory) {
      _ = resources.addReservation(.memory, Self.memoryDefault)
    }
    let pids = values.text("pod-max-pids")
    if pids != "-1", pids != "0" {
      guard let limit = EvictionThreshold(pids) else {
        throw InvalidFlagError(
          "--pod-max-pids: expected a number such as 4096, a percentage, or -1")
      }
      resources.podPIDsMax = limit
      resources.requiresPIDLimits = values.isGiven("pod-max-pids")
    }
    if resources.hasReservation(.pid) { resources.requiresPIDLimits = true }
    resources.podsMax = values.integer("max-pods")
    guard (1...Int64(Int32.max)).contains(resources.podsMax) else {
      throw InvalidFlagError("--max-pods: must be between 1 and \(Int32.max)")
    }
    return resources
  }

  /// Returns nil if the flag is not set, and an empty list for `none`.
  private func externalAddresses() throws(InvalidFlagError) -> [IPAddress]? {
    let texts = values.listValue("node-external-ip")
    guard !texts.isEmpty else { return nil }
    return try texts.filter { $0 != "none" }.map { text throws(InvalidFlagError) in
      guard let address = IPAddress(text), address.isUnicast else {
        throw InvalidFlagError("--node-external-ip: \"\(text)\" is not a unicast IP address")
      }
      return address
    }
  }

  private func labels() throws(InvalidFlagError) -> [String: String] {
    var labels: [String: String] = [:]
    for (key, value) in try keyValuePairs("node-labels", example: "disk=ssd") {
      guard LabelSyntax.isQualifiedName(key), LabelSyntax.isValidValue(value) else {
        throw InvalidFlagError(
          "--node-labels: invalid label \"\(key)=\(value)\": names and values can have up to 63 "
            + "letters, digits, '-', '_' and '.', and must start and end with a letter or digit")
      }
      guard !NodeLabelRestrictions.isRestricted(key) else {
        throw InvalidFlagError(
          "--node-labels: a node is not allowed to set the label \(key); use the prefix "
            + "node.kubernetes.io/ or your own domain, or set the label with 'kubectl label node'")
      }
      labels[key] = value
    }
    return labels
  }

  private func taints() throws(InvalidFlagError) -> [Taint] {
    var taints: [Taint] = []
    for entry in values.listValue("register-with-taints") {
      let parts = entry.split(atLast: ":")
      let pair = parts?.before.split(atFirst: "=")
      let (key, value) = (String(pair?.before ?? parts?.before ?? ""), String(pair?.after ?? ""))
      guard let effect = Taint.Effect(rawValue: String(parts?.after ?? "")),
        LabelSyntax.isQualifiedName(key), LabelSyntax.isValidValue(value)
      else {
        throw InvalidFlagError(
          "--register-with-taints: invalid taint \"\(entry)\": expected KEY=VALUE:EFFECT or "
            + "KEY:EFFECT, where EFFECT is NoSchedule, PreferNoSchedule or NoExecute")
      }
      guard !taints.contains(where: { $0.key == key && $0.effect == effect }) else {
        throw InvalidFlagError(
          "--register-with-taints: \(key):\(effect.rawValue) is listed more than once")
      }
      taints.append(Taint(key: key, value: value, effect: effect))
    }
    return taints
  }

  private func imageGCPolicy() throws(InvalidFlagError) -> ImageGCPolicy {
    var policy = ImageGCPolicy()
    policy.highPercent = values.integer("image-gc-high-threshold")
    policy.lowPercent = values.integer("image-gc-low-threshold")
    policy.idleTimeMin = values.duration("minimum-image-ttl-duration")
    guard (0...100).contains(policy.highPercent) else {
      throw InvalidFlagError("--image-gc-high-threshold: must be between 0 and 100")
    }
    guard (0..<policy.highPercent).contains(policy.lowPercent) else {
      throw InvalidFlagError(
        "--image-gc-low-threshold: must be at least 0 and less than --image-gc-high-threshold "
          + "(\(policy.highPercent))")
    }
    guard policy.idleTimeMin >= .zero else {
      throw InvalidFlagError("--minimum-image-ttl-duration: must not be negative")
    }
    let age = values.duration("image-maximum-gc-age")
    guard age == .zero || age > policy.idleTimeMin else {
      throw InvalidFlagError(
        "--image-maximum-gc-age: must be 0s or greater than --minimum-image-ttl-duration")
    }
    policy.idleTimeMax = age == .zero ? nil : age
    return policy
  }

  private func runtimeHandlers() throws(InvalidFlagError) -> RuntimeHandlers {
    var handlers = RuntimeHandlers.wellKnown
    for (name, path) in try keyValuePairs("runtime-handler", example: "youki=/usr/local/bin/youki")
    {
      guard NameSyntax.isDNSLabel(name[...].utf8), name != RuntimeClass.process.rawValue else {
        throw InvalidFlagError(
          "--runtime-handler: invalid name \"\(name)\": use lowercase letters, digits and '-'; "
            + "the name \"process\" is reserved")
      }
      guard path.hasPrefix(bytes: "/") else {
        throw InvalidFlagError("--runtime-handler: the program of \(name) must be an absolute path")
      }
      handlers.programs[name] = path
    }
    let name = values.text("default-runtime")
    guard name.isEmpty || handlers.programs[name] != nil else {
      throw InvalidFlagError(
        "--default-runtime: unknown runtime handler \"\(name)\": expected one of "
          + handlers.programs.keys.sorted().joined(separator: ", ")
          + ", or define it with --runtime-handler")
    }
    handlers.defaultName = name.isEmpty ? nil : name
    return handlers
  }

  /// Reads a list of KEY=VALUE entries, sorted by key. As with the kubelet, spaces are ignored and
  /// the last value of a key is used.
  private func keyValuePairs(_ flag: String, example: String) throws(InvalidFlagError) -> [(
    String, String
  )] {
    func trimmed(_ text: Substring) -> String {
      String(String(text.drop { $0 == " " }.reversed().drop { $0 == " " }).reversed())
    }
    var pairs: [String: String] = [:]
    for entry in values.listValue(flag) {
      guard let parts = entry.split(atFirst: "=") else {
        throw InvalidFlagError(
          "--\(flag): invalid entry \"\(entry)\": expected a value such as \(example)")
      }
      pairs[trimmed(parts.before)] = trimmed(parts.after)
    }
    return pairs.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }
}

extension AgentFlags {
  public func validateNodeFlags() throws(InvalidFlagError) {
    var unused = AgentConfiguration(node: "", directory: "", address: "", executable: "")
    try NodeFlags(values: values).apply(to: &unused)
  }
}

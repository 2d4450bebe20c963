import Base
public import JSON
import KubeClientCore
import Objects

/// Decides whether a project or stack may join its networks, and how its namespace must change.
public struct NetworkMembership: Sendable {
  private let translation: ProjectTranslation
  /// The project's namespace, or null if it does not exist.
  private let namespace: JSONValue
  private var project: Project { translation.project }

  public init(_ translation: ProjectTranslation, namespace: JSONValue) {
    self.translation = translation
    self.namespace = namespace
  }

  /// Returns the findings for external networks that are missing, or that accept only Swarm
  /// services.
  public func findings(among networks: [DockerNetwork], isSwarm: Bool) -> [ComposeFinding] {
    project.networks.filter(\.isExternal).compactMap { network in
      let name = ComposeMetadata.sharedNetworkName(project.dockerName(of: network))
      guard let found = networks.first(where: { $0.name == name }) else {
        return network.field.error(
          "network \(name) is declared as external but not found; run `keelson network "
            + "create \(name)`, or `up` in the project that declares it")
      }
      guard found.isSwarmOnly, !isSwarm else { return nil }
      return network.field.error(
        "the overlay network \(name) is not attachable; create it with --attachable or "
          + "`attachable: true`")
    }
  }

  /// Returns the findings for the named networks of which the namespace is not a member.
  public var missingLabelFindings: [ComposeFinding] {
    project.networks.filter { $0.explicitName != nil }.compactMap { network in
      let label = ComposeMetadata.sharedNetworkLabel(project.dockerName(of: network))
      let key = KubernetesNames.dnsLabel(network.firstKey)
      guard namespace.label(label) != key else { return nil }
      let message =
        "other projects on this network are unreachable until an administrator runs "
        + "`kubectl label --overwrite namespace \(translation.namespace) \(label)=\(key)`"
      return network.isExternal ? network.field.error(message) : network.field.warning(message)
    }
  }

  private var namespaceLabels: [String: String] {
    namespace.objectLabels.filter {
      $0.key.hasPrefix(bytes: DockerCompatibility.sharedNetworkPrefix)
    }
  }

  /// Returns the merge patch that makes the namespace a member of the networks, and records the
  /// settings of those that the project declares. Returns nil if the namespace is up to date.
  public func namespacePatch(isSwarm: Bool) -> JSONValue? {
    let desired = translation.membershipLabels
    var (labels, annotations) = (JSONObject(), JSONObject())
    // Leave a network whose key now refers to another one, because pods are selected by key.
    for (label, key) in namespaceLabels.sorted(by: <)
    where desired[label] == nil && desired.values.contains(key) {
      labels[label] = JSONValue.null
    }
    for network in project.networks + translation.unusedNetworks {
      let label = ComposeMetadata.sharedNetworkLabel(project.dockerName(of: network))
      if namespace.label(label) != desired[label] {
        labels[label] = .optionalString(desired[label])
      }
      let text = network.isExternal ? nil : definition(of: network, isSwarm: isSwarm).text()
      if namespace.annotation(label) != text { annotations[label] = JSONValue.optionalString(text) }
    }
    guard !labels.isEmpty || !annotations.isEmpty else { return .none }
    return ["metadata": ["labels": .object(labels), "annotations": .object(annotations)]]
  }

  private func definition(of network: ServiceNetwork, isSwarm: Bool) -> JSONValue {
    var labels = network.labels
    if !isSwarm {
      let version = "com.docker.compose.version"
      labels[version] = translation.containerLabels[version]
      labels["com.docker.compose.network"] = network.key
      labels["com.docker.compose.project"] = project.givenName
    }
    let isUnused = translation.unusedNetworks.contains { $0.key == network.key }
    return DockerNetwork.definition(
      driver: network.driver ?? (isSwarm ? "overlay" : "bridge"), isInternal: network.isInternal,
      isAttachable: network.isAttachable, labels: labels
    ).merging([DockerNetwork.retainedKey: .trueOrNull(isUnused)])
  }
}

extension ProjectTranslation {
  public var hasExternalNetworks: Bool { project.networks.contains(where: \.isExternal) }

  /// Whether a service asks for a static address on an external network.
  public var hasExternalStaticAddresses: Bool {
    project.services.contains { service in
      service.networks.filter(\.isExternal).contains { network in
        StaticAddresses.keys.contains { service.field["networks"]?[network.key]?[$0] != nil }
      }
    }
  }

  /// Adds the networks that the project declares and no selected service uses.
  public mutating func addUnusedNetworks() throws(ComposeFinding) {
    var names = Set(project.networks.map(project.dockerName))
    for entry in project.document["networks"]?.members ?? [] {
      let network = try ServiceNetwork(entry, in: project.document)
      if !network.isExternal, names.insert(project.dockerName(of: network)).inserted {
        unusedNetworks.append(network)
      }
    }
  }

  /// Applies the settings of the cluster's networks to the project's external networks.
  public mutating func applySettings(of networks: [DockerNetwork]) {
    internalNetworks = Set(networks.filter(\.isInternal).map(\.name))
  }
}

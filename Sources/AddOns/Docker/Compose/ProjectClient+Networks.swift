public import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Objects

extension ProjectClient {
  /// Checks that the project's external networks exist, and applies their settings to
  /// `translation`. A user who cannot list them relies on the labels of the namespace.
  public func resolveExternalNetworks(of translation: inout ProjectTranslation) async throws
    -> [ComposeFinding]
  {
    guard translation.hasExternalNetworks else { return [] }
    let networks: [DockerNetwork]
    do { networks = try await client.dockerNetworks() } catch {
      guard error.status == 403 else { throw error }
      return []
    }
    translation.applySettings(of: networks)
    let membership = NetworkMembership(
      translation, namespace: try await client.get(namespace.path) ?? .null)
    return membership.findings(among: networks, isSwarm: false)
  }

  /// Adds the namespace labels for the project's networks and sysctls, if `up` created the
  /// namespace and the user may change it. Returns the findings for networks that it cannot join.
  public func labelNamespace(for translation: inout ProjectTranslation) async throws
    -> [ComposeFinding]
  {
    var found = try await client.get(namespace.path) ?? .null
    let sysctls = DockerCompatibility.unsafeSysctlsLabel
    var patch = NetworkMembership(translation, namespace: found).namespacePatch(isSwarm: false)
    if found.label(sysctls) == nil, translation.project.services.contains(where: \.hasSysctls) {
      patch = (patch ?? [:]).merging(["metadata": ["labels": [sysctls: "true"]]])
    }
    if let patch, found.label(ComposeMetadata.project) == name {
      do { found = try await client.patch(namespace.path, merging: patch) } catch {
        guard error.status == 403 else { throw error }
      }
    }
    translation.allowsUnsafeSysctls = found.label(sysctls) == "true"
    return NetworkMembership(translation, namespace: found).missingLabelFindings
  }

  /// Makes the namespace of a Swarm service a member of the service's networks.
  func joinNetworks(ofSwarmService translation: ProjectTranslation) async throws {
    let found = try await client.get(namespace.path) ?? .null
    let membership = NetworkMembership(translation, namespace: found)
    guard let patch = membership.namespacePatch(isSwarm: true) else { return }
    try await client.patch(namespace.path, merging: patch)
  }
}

extension APIClient {
  func dockerNetworks() async throws(APIFailure) -> [DockerNetwork] {
    DockerNetwork.all(
      namespaces: try await list("/api/v1/namespaces"),
      services: try await list("/api/v1/services?labelSelector=\(ComposeMetadata.service)"))
  }
}

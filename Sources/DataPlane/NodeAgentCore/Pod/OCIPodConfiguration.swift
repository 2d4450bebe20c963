import Base
import JSON
import Objects

/// The parts of a pod that only OCI containers need. It is a class because pods are often copied.
final class OCIPodConfiguration: Sendable {
  let sandbox: SandboxSpec
  let volumes: PodVolumeSet
  let storage: EphemeralStorageLimits
  let resources: PodResources
  /// The init, regular and ephemeral containers, in this order.
  let templates: [ContainerTemplate]
  let pullSecrets: [ObjectKey]
  /// Every ConfigMap and Secret that the pod reads.
  let configSources: [ObjectKey]
  private let pod: CoreV1.Pod

  static let containerLists = ["initContainers", "containers", "ephemeralContainers"]

  init(_ pod: CoreV1.Pod, name: PodIdentity, clusterDomain: String) throws(PodError) {
    let spec = pod.specReader
    try SupportedContainerFields.checkSupported(pod: spec)
    self.pod = pod
    var sandbox = try SandboxSpec(spec, pod: name, clusterDomain: clusterDomain)
    sandbox.useContainerIDAsHostname(of: pod)
    sandbox.bandwidth = PodBandwidth(annotations: pod.metadata.annotations)
    try sandbox.readDockerSettings(pod.metadata)
    self.sandbox = sandbox
    volumes = try PodVolumeSet(pod, name: name)
    storage = try EphemeralStorageLimits(spec)
    resources = try PodResources(spec)
    let share = try InheritedPodResources(spec)
    var templates: [ContainerTemplate] = []
    for list in Self.containerLists {
      for container in try spec[list].list() {
        templates.append(try ContainerTemplate(container, share: share))
      }
    }
    self.templates = templates
    var seen: Set<ObjectKey> = []
    pullSecrets = try spec["imagePullSecrets"].list().compactMap {
      PodConfigSources.key(.secret, CoreV1.LocalObjectReference($0).name, in: name.namespace)
    }.filter { seen.insert($0).inserted }
    configSources =
      PodConfigSources.environmentSourceKeys(of: pod.spec, in: name.namespace)
      + volumes.configSources
      + pullSecrets
  }

  /// Whether the pod reads only the default service account token and CA bundle from the cluster.
  var readsOnlyAPIAccess: Bool {
    configSources.map(\.name) == [PodConfigSources.rootCertificates] && volumes.tokens.count == 1
  }

  var podLevelResources: CoreV1.ResourceRequirements { pod.spec.resources ?? .empty }

  subscript(container: String) -> ContainerTemplate? { templates.first { $0.name == container } }

  /// Returns the contents of the image pull Secrets; nil until they have been read.
  func pullSecrets(in sources: ConfigSourceContents?) -> [Bytes]? {
    guard sources != nil || pullSecrets.isEmpty else { return nil }
    return pullSecrets.compactMap { key in
      sources?.files[key].flatMap { $0[".dockerconfigjson"] ?? $0[".dockercfg"] }
    }
  }

  /// Whether a driver or an NFS server has to release something when the pod ends.
  var dependsOnDrivers: Bool { !volumes.externalMounts.isEmpty || hasResourceClaims }

  var hasResourceClaims: Bool { !pod.spec.resourceClaims.isEmpty }

  func needsDevices(_ template: ContainerTemplate) -> Bool {
    !template.deviceCounts.isEmpty || hasResourceClaims
  }

  func deviceRequest(of template: ContainerTemplate) -> DeviceRequest? {
    guard needsDevices(template) else { return nil }
    let precedingContainers = pod.spec.initContainers.prefix { $0.name != template.name }
    return DeviceRequest(
      container: template.name, counts: template.deviceCounts,
      predecessors: Set(precedingContainers.filter { !$0.isSidecar }.map(\.name)),
      claims: Result { () throws(HostOperationError) in
        try ContainerResourceClaim.claimUses(of: template.container, in: pod)
      })
  }

  func fieldResolver(for decodingContext: PodDecodingContext) -> PodFieldResolver {
    PodFieldResolver(pod: pod, uid: sandbox.pod.uid, decodingContext: decodingContext)
  }

  /// Returns the pod with only what a hollow node uses: the names and images of its containers.
  static func strippedForHollowNode(_ pod: CoreV1.Pod) -> CoreV1.Pod {
    var spec = CoreV1.PodSpec.empty
    for list in containerLists {
      let containers = pod.spec.json[list]?.array?.map { container -> JSONValue in
        ["name": container["name"] ?? .null, "image": container["image"] ?? .null]
      }
      spec.json[list] = containers.map(JSONValue.array)
    }
    return CoreV1.Pod { $0.spec = spec }
  }
}

extension OCIPodConfiguration: Hashable {
  static func == (left: OCIPodConfiguration, right: OCIPodConfiguration) -> Bool {
    left.pod == right.pod
  }

  func hash(into hasher: inout Hasher) { hasher.combine(pod.json) }
}

import Base
import JSON
import Objects

/// The parts of a pod that only containers have. A class, because pods are copied for each plan.
final class PodSetup: Sendable {
  let sandbox: SandboxSpec
  let volumes: PodVolumes
  let storage: StorageLimits
  let resources: PodResources
  /// Init containers, the main ones and ephemeral ones, in this order.
  let recipes: [ContainerRecipe]
  let pullSecrets: [ObjectKey]
  /// Every ConfigMap and Secret that the pod reads.
  let sources: [ObjectKey]
  private let desired: JSONValue

  static let containerLists = ["initContainers", "containers", "ephemeralContainers"]

  init(_ desired: JSONValue, name: PodName, clusterDomain: String) throws(PodError) {
    let spec = PodReader(desired["spec"], path: "spec")
    try ContainerFields.check(pod: spec)
    self.desired = desired
    var sandbox = try SandboxSpec(spec, pod: name, clusterDomain: clusterDomain)
    sandbox.bandwidth = PodBandwidth(annotations: desired["metadata"]?["annotations"])
    sandbox.privateAddresses = try PrivateAddress.all(in: desired["metadata"]?["annotations"])
    self.sandbox = sandbox
    volumes = try PodVolumes(desired, name: name)
    storage = try StorageLimits(spec)
    resources = try PodResources(spec)
    let share = try PodResourceShare(spec)
    var recipes: [ContainerRecipe] = []
    for list in Self.containerLists {
      for container in try spec[list].list() {
        recipes.append(try ContainerRecipe(container, share: share))
      }
    }
    self.recipes = recipes
    var seen: Set<ObjectKey> = []
    pullSecrets = try spec["imagePullSecrets"].list().compactMap {
      PodSources.key(.secret, $0.value["name"]?.string ?? "", in: name.namespace)
    }.filter { seen.insert($0).inserted }
    sources =
      PodSources.keys(of: .init(value: spec.value), in: name.namespace) + volumes.sources
      + pullSecrets
  }

  /// The pod reads nothing from the cluster but what every pod is given to call the API server.
  var readsOnlyAPIAccess: Bool {
    sources.map(\.name) == [PodSources.rootCertificates] && volumes.tokens.count == 1
  }

  subscript(container: String) -> ContainerRecipe? { recipes.first { $0.name == container } }

  /// Returns the contents of the image pull Secrets; nil until they have been read.
  func pullSecrets(in sources: SourceContents?) -> [Bytes]? {
    guard sources != nil || pullSecrets.isEmpty else { return nil }
    return pullSecrets.compactMap { key in
      sources?.files[key].flatMap { $0[".dockerconfigjson"] ?? $0[".dockercfg"] }
    }
  }

  /// Whether a driver or an NFS server has to release something when the pod ends.
  var dependsOnDrivers: Bool { !volumes.externalMounts.isEmpty || hasResourceClaims }

  private var hasResourceClaims: Bool { !CoreV1.Pod(value: desired).spec.resourceClaims.isEmpty }

  func needsDevices(_ recipe: ContainerRecipe) -> Bool {
    !recipe.deviceCounts.isEmpty || hasResourceClaims
  }

  /// Returns nil for a container that needs no devices.
  func deviceRequest(of recipe: ContainerRecipe) -> DeviceRequest? {
    guard needsDevices(recipe) else { return nil }
    let earlier = CoreV1.Pod(value: desired).spec.initContainers.prefix { $0.name != recipe.name }
    return DeviceRequest(
      container: recipe.name, counts: recipe.deviceCounts,
      predecessors: Set(earlier.filter { $0.restartPolicy != "Always" }.map(\.name)),
      claims: Result { () throws(HostFailure) in try ClaimUse.all(of: recipe.container, in: desired)
      })
  }

  func fields(for reading: PodReading) -> FieldSource {
    FieldSource(pod: desired, uid: sandbox.pod.uid, reading: reading)
  }

  /// The pod without all that a hollow node could neither read nor honour.
  static func hollowed(_ desired: JSONValue) -> JSONValue {
    var spec = JSONObject()
    for list in containerLists {
      let containers = desired["spec"]?[list]?.array?.map { container -> JSONValue in
        ["name": container["name"] ?? .null, "image": container["image"] ?? .null]
      }
      spec[list] = containers.map(JSONValue.array)
    }
    return ["spec": .object(spec)]
  }
}

extension PodSetup: Hashable {
  static func == (left: PodSetup, right: PodSetup) -> Bool { left.desired == right.desired }

  func hash(into hasher: inout Hasher) { hasher.combine(desired) }
}

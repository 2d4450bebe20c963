import Base
import ImageStoreCore
import Objects

/// Everything that a pod's containers need before they begin, and how far it has come.
///
///     images, devices, env files ----------------\
///     sandbox --> network --------\               +--> the spec of an attempt
///     tokens, ConfigMaps, Secrets --+--> volumes --/
///     NFS and CSI mounts ----------/
struct PodPrerequisites: Sendable {
  var host = HostPrerequisites()
  /// The pod begins without the token and the certificates for the API server, and gets them later.
  var defersAPIAccess = false
  /// Whether the pod starts with an empty token for the API server if none can be requested.
  var isAPIServerOptional = false
  private var images: [String: ImagePrerequisite] = [:]
  private var tokens: [TokenRequest: TokenPrerequisite] = [:]
  /// The NFS and CSI volumes by their mount points.
  private(set) var mounts: [String: (request: MountRequest, state: MountPrerequisite)] = [:]
  private var devices: [String: AttemptPrerequisite<ContainerEdits>] = [:]
  private var files: [String: AttemptPrerequisite<EnvironmentFile.Contents>] = [:]
  /// The volumes' files, or why there are none; nil where they have to be worked out.
  private var contents: Result<VolumeContents, PodError>?
  /// Why a container's spec could not be made at the last try.
  private var refusals: [String: WaitingReason] = [:]

  /// Must be called when the pod, or one of its ConfigMaps and Secrets, has changed.
  mutating func invalidate() { contents = nil }

  // MARK: - The pod as a whole

  /// Mounts the NFS and CSI volumes. `orders` has those CSI volumes that the node may use.
  mutating func mount(
    _ requests: [MountRequest], orders: [String: VolumeOrder.Use], _ turn: inout PrerequisiteStep
  ) {
    for request in requests where !host.isRemoving {
      var state = mounts[request.target]?.state ?? MountPrerequisite()
      if let attached = request.completed(by: orders) {
        state.advance(attached, &turn)
      } else {
        state.awaitAttachment(of: request, &turn)
      }
      mounts[request.target] = (request, state)
    }
  }

  private var awaitsMounts: Bool { mounts.values.contains { !$0.state.isMounted } }

  /// Returns whether the node is mounting a CSI volume for the pod.
  func isMounting(_ attachment: String) -> Bool {
    mounts.values.contains { $0.state.isMounting && $0.request.csi?.attachment == attachment }
  }

  mutating func measureMountsAgain() {
    for target in mounts.keys { mounts[target]?.state.measureAgain() }
  }

  /// Takes the next step of the teardown. A mount or an allocation that ended after the teardown
  /// would never be undone, so those are awaited first.
  mutating func remove(_ turn: inout PrerequisiteStep) {
    guard !mounts.values.contains(where: \.state.isMounting),
      !devices.values.contains(where: \.isUnderWay)
    else { return }
    (mounts, devices, files) = ([:], [:], [:])
    host.remove(&turn)
  }

  /// Goes on with sandbox, network, tokens and volumes. `sources` is nil until they were read.
  mutating func advance(
    _ setup: PodSetup, sources: SourceContents?, orders: DesiredPodState?, reading: PodReading,
    _ turn: inout PrerequisiteStep
  ) {
    for request in setup.volumes.tokens {
      tokens[request, default: TokenPrerequisite()].advance(request, &turn)
    }
    // Volumes that stand follow their sources one by one, also while a token cannot be had.
    let isRefresh = ground(orders: orders) != nil
    let layers = isRefresh ? [:] : fetchVolumeImages(of: setup, sources: sources, &turn)
    if contents == nil, let sources, let layers, host.addresses != nil, isRefresh || !awaitsMounts,
      case let texts = tokenTexts(isRefresh: isRefresh),
      isRefresh || defersAPIAccess || texts.count == tokens.count
    {
      do throws(PodError) {
        contents = .success(
          try setup.volumes.contents(
            sources: sources.files, tokens: texts,
            fields: setup.fields(for: reading), layers: layers, isRefresh: isRefresh,
            mayBeEmpty: defersAPIAccess))
      } catch {
        contents = .failure(error)
        turn.remarks.append(.warning("FailedMount", error.message))
      }
    }
    let files: VolumeContents? = if case .success(let files)? = contents { files } else { nil }
    host.build(setup, contents: files, &turn)
  }

  /// Returns the tokens that can be written. A refresh never replaces a token with an empty one.
  private func tokenTexts(isRefresh: Bool) -> [TokenRequest: String] {
    var texts = tokens.compactMapValues(\.text)
    guard isAPIServerOptional, !isRefresh else { return texts }
    for (request, token) in tokens where request.audience.isEmpty && token.retries.cause != nil {
      texts[request] = token.text ?? ""
    }
    return texts
  }

  /// The start of the keys of `images` that are volumes. No container can have such a name.
  static let volumePrefix = "/"

  /// Pulls the images that are volumes. Returns their layers by volume once all are present.
  private mutating func fetchVolumeImages(
    of setup: PodSetup, sources: SourceContents?, _ turn: inout PrerequisiteStep
  ) -> [String: [String]]? {
    let wanted = setup.volumes.images
    guard let secrets = wanted.isEmpty ? [] : setup.pullSecrets(in: sources) else { return nil }
    var layers: [String: [String]] = [:]
    for (volume, name, policy) in wanted {
      let key = Self.volumePrefix + volume
      images[key, default: ImagePrerequisite(container: key, attempt: 1, name: name)]
        .advance(ImageRequest(name: name, policy: policy, secrets: secrets), &turn)
      layers[volume] = images[key]?.image?.layers
    }
    return layers.count == wanted.count ? layers : nil
  }

  /// The reason why the image of a volume is not present.
  var volumeImageObstacle: WaitingReason? {
    images.filter { $0.key.hasPrefix(bytes: Self.volumePrefix) }.sorted { $0.key < $1.key }
      .compactMap(\.value.obstacle).first
  }

  /// The place where containers may begin; nil while a part of it is missing. Orders name a sandbox
  /// only once its volumes were whole, so an agent that starts again needs no store to go on in it.
  func ground(orders: DesiredPodState?) -> PodPlanner.ReadySandbox? {
    guard let sandbox = host.sandbox, let addresses = host.addresses,
      host.volumes != nil || orders?.sandbox?.id == sandbox.id
    else { return nil }
    return PodPlanner.ReadySandbox(sandbox: sandbox, addresses: addresses)
  }

  /// Why the ground is not whole; nil where it only takes its time.
  var trouble: String? {
    if let cause = host.retries.cause { return cause }
    if case .failure(let error)? = contents { return error.message }
    let causes = tokens.values.filter { $0.text == nil }.compactMap(\.retries.cause)
    return causes.min() ?? mounts.values.compactMap { $0.state.problem(of: $0.request) }.min()
  }

  /// Whether something has failed, is missing, or has to come from a registry.
  var isHeldUp: Bool {
    trouble != nil || !obstacles.isEmpty || images.values.contains(where: \.isBeingPulled)
      || awaitsMounts || devices.values.contains(where: \.isUnderWay)
  }

  // MARK: - Containers

  /// Goes on with the image for an attempt. Each attempt asks anew, as its pull policy says.
  mutating func fetchImage(
    for recipe: ContainerRecipe, attempt: Int, secrets: [Bytes], _ turn: inout PrerequisiteStep
  ) {
    let known = images[recipe.name]
    if known?.attempt != attempt || known?.name != recipe.imageName {
      images[recipe.name] = ImagePrerequisite(
        container: recipe.name, attempt: attempt, name: recipe.imageName)
      refusals[recipe.name] = nil
    }
    let request = ImageRequest(name: recipe.imageName, policy: recipe.pullPolicy, secrets: secrets)
    images[recipe.name]?.advance(request, &turn)
  }

  /// Allocates the devices for an attempt, and reads the files that have its variables.
  mutating func prepare(
    _ recipe: ContainerRecipe, in setup: PodSetup, attempt: Int, _ turn: inout PrerequisiteStep
  ) {
    let name = recipe.name
    if let request = setup.deviceRequest(of: recipe) {
      devices[name] = AttemptPrerequisite(attempt: attempt, continuing: devices[name])
      devices[name]?.advance(.devices(request), &turn)
    }
    guard case let wanted = recipe.environmentFiles, !wanted.isEmpty else { return }
    files[name] = AttemptPrerequisite(attempt: attempt, continuing: files[name])
    files[name]?.advance(.files(container: name, wanted), &turn)
  }

  /// The spec of the attempt whose image was fetched last; nil while that is not here, or where
  /// `obstacles` says why there is none.
  mutating func spec(
    of recipe: ContainerRecipe, in setup: PodSetup, reading: PodReading,
    _ turn: inout PrerequisiteStep
  ) -> ContainerSpec? {
    var reading = reading
    reading.files = files[recipe.name].map(\.value) ?? [:]
    guard let image = images[recipe.name]?.image, reading.files != nil,
      let edits = setup.needsDevices(recipe) ? devices[recipe.name]?.value : ContainerEdits()
    else { return nil }
    do throws(PodError) {
      refusals[recipe.name] = nil
      return try recipe.spec(image: image, edits: edits, in: setup, reading: reading)
    } catch {
      refusals[recipe.name] = WaitingReason(error, of: .containers)
      // A sidecar may still write the file.
      files[recipe.name]?.reject(because: error.message, &turn)
      return nil
    }
  }

  /// Why containers cannot begin, by their names.
  var obstacles: [String: WaitingReason] {
    images.compactMapValues(\.obstacle).merging(refusals) { image, _ in image }
      .merging(devices.compactMapValues(\.obstacle)) { other, _ in other }
      .merging(files.compactMapValues(\.obstacle)) { other, _ in other }
  }

  // MARK: - Answers

  mutating func take(_ event: PrerequisiteEvent, _ turn: inout PrerequisiteStep) {
    switch event {
    case .host(let answer):
      if case .sandbox = answer { invalidate() }
      host.take(answer, &turn)
    case .pulling(let container, let request, let progress):
      images[container]?.take(progress, of: request, &turn)
    case .image(let container, let request, let outcome):
      images[container]?.take(outcome, of: request, &turn)
    case .mounted(let request, let failure):
      mounts[request.target]?.state.mounted(request, failure, &turn)
    case .measured(let request, let stats):
      mounts[request.target]?.state.measured(stats, now: turn.now)
    case .devices(let container, let result):
      devices[container]?.take(result, for: container, reason: "FailedAllocateDevices", &turn)
    case .files(let container, let result):
      files[container]?.take(result, for: container, reason: "Failed", &turn)
    case .token(let request, let answer):
      tokens[request]?.take(answer, to: request, at: turn.moment)
      switch answer {
      case .success: invalidate()
      case .failure(let failure):
        turn.remarks.append(.warning("FailedMount", failure.message))
      }
    }
  }
}

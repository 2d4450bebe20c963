import Base
import ImageStoreCore
import Objects

/// Everything that a pod's containers need before they begin, and how far it has come.
///
///     images ------------------------------------\
///     sandbox --> network --------\               +--> the spec of an attempt
///     tokens, ConfigMaps, Secrets --+--> volumes --/
struct PodPrerequisites: Sendable {
  var host = HostPrerequisites()
  /// The pod begins without the token and the certificates for the API server, and gets them later.
  var defersAPIAccess = false
  private var images: [String: ImagePrerequisite] = [:]
  private var tokens: [TokenRequest: TokenPrerequisite] = [:]
  /// The volumes' files, or why there are none; nil where they have to be worked out.
  private var contents: Result<VolumeContents, PodError>?
  /// Why a container's spec could not be made at the last try.
  private var refusals: [String: WaitingReason] = [:]

  /// Must be called when the pod, or one of its ConfigMaps and Secrets, has changed.
  mutating func invalidate() { contents = nil }

  // MARK: - The pod as a whole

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
    if contents == nil, let sources, host.addresses != nil,
      isRefresh || defersAPIAccess || tokens.values.allSatisfy({ $0.text != nil })
    {
      do throws(PodError) {
        contents = .success(
          try setup.volumes.contents(
            sources: sources.files, tokens: tokens.compactMapValues(\.text),
            fields: setup.fields(for: reading), isRefresh: isRefresh, mayBeEmpty: defersAPIAccess))
      } catch {
        contents = .failure(error)
        turn.remarks.append(.warning("FailedMount", error.message))
      }
    }
    let files: VolumeContents? = if case .success(let files)? = contents { files } else { nil }
    host.build(setup, contents: files, &turn)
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
    return causes.min()
  }

  /// Whether something has failed, is missing, or has to come from a registry.
  var isHeldUp: Bool {
    trouble != nil || !obstacles.isEmpty || images.values.contains(where: \.isBeingPulled)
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

  /// The spec of the attempt whose image was fetched last; nil while that is not here, or where
  /// `obstacles` says why there is none.
  mutating func spec(
    of recipe: ContainerRecipe, in setup: PodSetup, reading: PodReading
  ) -> ContainerSpec? {
    guard let image = images[recipe.name]?.image else { return nil }
    do throws(PodError) {
      refusals[recipe.name] = nil
      return try recipe.spec(image: image, in: setup, reading: reading)
    } catch {
      refusals[recipe.name] = WaitingReason(error, of: .containers)
      return nil
    }
  }

  /// Why containers cannot begin, by their names.
  var obstacles: [String: WaitingReason] {
    images.compactMapValues(\.obstacle).merging(refusals) { image, _ in image }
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

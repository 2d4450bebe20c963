public import Base
import ImageStoreCore
import Objects

/// Carries out `PrerequisiteCommand`s in memory: the twin of a host with its registry and its API
/// server. Everything follows from the seed and the commands.
public struct HollowHost: Sendable {
  public struct Settings: Equatable, Sendable {
    /// The longest that an answer takes; each draws up to it. With 0 it comes at once.
    public var delayMillisecondsMax = 0
    /// How many of the commands fail. One that makes something may have made it all the same.
    public var failures = Ratio.never

    public init() {}
  }

  /// The parts of one pod that stand.
  public struct PodHostResources: Equatable, Sendable {
    public var sandbox: Sandbox?
    public var address: String?
    public var volumes: VolumeContents?
  }

  public var settings: Settings
  /// By the pods' uids; a pod of which nothing stands is left out.
  public private(set) var podResources: [String: PodHostResources] = [:]
  /// The sizes of the local volumes in bytes, by their names. They outlast a reboot.
  public private(set) var volumes: [String: Int64] = [:]
  private var random: PRNG
  private var responses: [(due: Instant, event: AgentCore.Event)] = []

  init(settings: Settings, seed: UInt64) {
    self.settings = settings
    random = PRNG(seed: seed)
  }

  /// When the next answer comes; nil where none is awaited.
  var nextDue: Instant? { responses.lazy.map(\.due).min() }

  mutating func perform(_ command: PrerequisiteCommand, for uid: String, at moment: Moment) {
    let failure = random.chance(settings.failures) ? HostFailure("simulated failure") : nil
    let event: PrerequisiteEvent
    switch command {
    case .host(let step):
      let takesEffect = failure == nil || random.chance(Ratio(1, in: 2))
      let result = takesEffect ? apply(step, for: uid) : .done
      event = .host(failure.map(HostStep.Outcome.failed) ?? result)
    case .image(let container, let request):
      var image = LocalImage(id: "")
      image.command = [container]
      let outcome = failure.map { ImageOutcome.failed($0.message) } ?? .present(image)
      event = .image(container: container, request, outcome)
    case .token(let request):
      let expiry = WallTime(
        milliseconds: moment.wall.milliseconds + request.expirationSeconds * 1000)
      let token = IssuedToken(text: Hex.digits(random.next()), expiry: expiry)
      event = .token(request, failure.map(Result.failure) ?? .success(token))
    case .mount(let request): event = .mounted(request, failure: failure)
    case .measure(let request): event = .measured(request, nil)
    case .files(let container, _): event = .files(container: container, .success([:]))
    case .devices(let request):
      event = .devices(
        container: request.container, failure.map(Result.failure) ?? .success(ContainerEdits()))
    }
    respond(.prerequisite(uid: uid, event), after: moment)
  }

  mutating func perform(_ operation: DesiredVolumeState, forVolume name: String, at moment: Moment)
  {
    let outcome =
      random.chance(settings.failures) ? .failed("simulated failure") : apply(operation, name)
    respond(.volume(name: name, outcome), after: moment)
  }

  private mutating func apply(_ operation: DesiredVolumeState, _ name: String) -> VolumeOutcome {
    switch operation {
    case .create(let bytes), .retain(let bytes), .recover(let bytes, _, _):
      volumes[name] = max(bytes, volumes[name] ?? 0)
      return .ready(path: "/hollow/volumes/\(name)")
    case .use: return .ready(path: "/hollow/volumes/\(name)")
    case .delete, .softDelete, .deleteIfEmpty, .release:
      volumes[name] = nil
      return .deleted
    }
  }

  private mutating func respond(_ event: AgentCore.Event, after moment: Moment) {
    let delay = Duration.milliseconds(random.below(settings.delayMillisecondsMax + 1))
    responses.append((moment.instant + delay, event))
  }

  private mutating func apply(_ step: HostStep, for uid: String) -> HostStep.Outcome {
    var resources = podResources[uid] ?? PodHostResources()
    defer { podResources[uid] = resources == PodHostResources() ? nil : resources }
    switch step {
    case .createSandbox:
      let sandbox = resources.sandbox ?? Sandbox(id: Hex.digits(random.next()))
      resources.sandbox = sandbox
      return .sandbox(sandbox)
    case .attachNetwork:
      // Nobody reaches these pods, so two may draw the same address.
      let address = resources.address ?? "10.244.\(random.below(256)).\(1 + random.below(254))"
      resources.address = address
      return .addresses([address])
    case .writeVolumes(let contents, _): resources.volumes = contents
    case .measureStorage, .remove(.containers): break
    case .remove(.network): resources.address = nil
    case .remove(.volumes): resources.volumes = nil
    case .remove(.sandbox): resources.sandbox = nil
    }
    return .done
  }

  /// The answers that are due by now.
  mutating func responses(by now: Instant) -> [AgentCore.Event] {
    defer { responses.removeAll { $0.due <= now } }
    return responses.filter { $0.due <= now }.map(\.event)
  }

  /// The agent is gone, and hears none of the answers under way.
  mutating func dropResponses() { responses = [] }

  /// Namespaces, links and mounts do not outlive their kernel.
  mutating func reboot() { podResources = [:] }
}

import Base
import ImageStoreCore
import Objects

/// The image for one attempt of one container, with the kubelet's reasons and events
/// (images/image_manager.go).
///
///     wanted --> asked --> here
///        ^---------'  ErrImagePull, then ImagePullBackOff
struct ImagePrerequisite: Sendable {
  let container: String
  let attempt: Int
  let name: String
  private(set) var image: LocalImage?
  private(set) var obstacle: WaitingReason?
  private var asked: (request: ImageRequest, since: Instant)?
  private var retries = Retries()
  /// When `ErrImagePull` becomes `ImagePullBackOff`.
  private var backsOffAt: Instant?
  private var progressToldAt: Instant?

  private static let progressInterval = Duration.seconds(5)
  /// Long enough for the status to be reported in between.
  private static let errorShown = Duration.seconds(2)

  init(container: String, attempt: Int, name: String) {
    self.container = container
    self.attempt = attempt
    self.name = name
  }

  var isBeingPulled: Bool { asked != nil && progressToldAt != nil }

  private var isVolume: Bool { container.hasPrefix(bytes: PodPrerequisites.volumePrefix) }

  mutating func advance(_ request: ImageRequest, _ turn: inout PrerequisiteStep) {
    guard image == nil, asked == nil else { return }
    if backsOffAt != nil, turn.hasReached(backsOffAt) {
      backsOffAt = nil
      let text = "Back-off pulling image \"\(name)\""
      turn.remarks.append(.normal("BackOff", text, container: container))
      obstacle = WaitingReason(
        reason: "ImagePullBackOff", message: "\(text): ErrImagePull: \(retries.cause ?? "")")
    }
    guard turn.hasReached(retries.due) else { return }
    asked = (request, turn.now)
    progressToldAt = nil
    turn.commands.append(.image(container: container, request))
  }

  mutating func take(
    _ progress: PullProgress, of request: ImageRequest, _ turn: inout PrerequisiteStep
  ) {
    guard asked?.request == request else { return }
    var text = "Pulling image \"\(name)\""
    if let told = progressToldAt {
      guard turn.now - told >= Self.progressInterval, progress.totalBytes > 0 else { return }
      text += ": \(progress.receivedBytes >> 20) of \(progress.totalBytes >> 20) MiB"
    }
    progressToldAt = turn.now
    turn.remarks.append(.normal("Pulling", text, container: container))
  }

  mutating func take(
    _ outcome: ImageOutcome, of request: ImageRequest, _ turn: inout PrerequisiteStep
  ) {
    guard let asked, asked.request == request else { return }
    self.asked = nil
    switch outcome {
    case .present(let image):
      arrive(image, "Container image \"\(name)\" already present on machine", &turn)
    case .pulled(let image):
      let took = Duration.milliseconds((turn.now - asked.since).milliseconds).goText
      let size = "Image size: \(image.sizeBytes) bytes."
      arrive(image, "Successfully pulled image \"\(name)\" in \(took). \(size)", &turn)
    case .absent:
      // Somebody may load it at any time, and looking costs next to nothing.
      let text = "Container image \"\(name)\" is not present with pull policy of Never"
      obstacle = WaitingReason(reason: "ErrImageNeverPull", message: text)
      retries.failed(text, now: turn.now)
    case .invalidName(let cause):
      obstacle = WaitingReason(reason: "InvalidImageName", message: cause)
      retries.failed(cause, now: turn.now, backoff: turn.backoff)
    case .failed(let cause):
      let named = isVolume ? "volume image \"\(name)\": \(cause)" : cause
      obstacle = WaitingReason(reason: "ErrImagePull", message: named)
      retries.failed(cause, now: turn.now, backoff: turn.backoff)
      backsOffAt = turn.now + Self.errorShown
      turn.remarks.append(
        .warning("Failed", "Failed to pull image \"\(name)\": \(cause)", container: container))
    }
  }

  private mutating func arrive(_ image: LocalImage, _ text: String, _ turn: inout PrerequisiteStep)
  {
    self.image = image
    self.image?.labels = ""
    obstacle = nil
    turn.remarks.append(.normal("Pulled", text, container: container))
    if attempt == 1, !image.labels.isEmpty {
      turn.remarks.append(.normal("ImageLabels", image.labels, container: container))
    }
  }
}

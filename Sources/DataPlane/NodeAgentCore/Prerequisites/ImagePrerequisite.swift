import Base
import ImageStoreCore
import Objects

/// The image for one attempt of one container, with the kubelet's reasons and events
/// (images/image_manager.go).
///
///     needed --> requested --> present
///        ^-----------'  ErrImagePull, then ImagePullBackOff
struct ImagePrerequisite: Sendable {
  let container: String
  let attempt: Int
  let name: String
  private(set) var image: UnpackedImage?
  private(set) var waitingReason: WaitingReason?
  private var pending: (request: ImageRequest, since: Instant)?
  private var retries = RetryState()
  /// When `ErrImagePull` becomes `ImagePullBackOff`.
  private var backoffStartsAt: Instant?
  private var progressReportedAt: Instant?

  private static let progressInterval = Duration.seconds(5)
  /// How long `ErrImagePull` precedes `ImagePullBackOff`: long enough for a status report.
  private static let errorDisplayTime = Duration.seconds(2)

  init(container: String, attempt: Int, name: String) {
    self.container = container
    self.attempt = attempt
    self.name = name
  }

  var isBeingPulled: Bool { pending != nil && progressReportedAt != nil }

  private var isVolume: Bool { container.hasPrefix(bytes: PodPrerequisites.volumePrefix) }

  mutating func pullIfNeeded(_ request: ImageRequest, _ context: inout PrerequisiteContext) {
    guard image == nil, pending == nil else { return }
    if backoffStartsAt != nil, context.isDueElseScheduleWakeUp(backoffStartsAt) {
      backoffStartsAt = nil
      let text = "Back-off pulling image \"\(name)\""
      context.events.append(.normal("BackOff", text, container: container))
      waitingReason = WaitingReason(
        reason: "ImagePullBackOff", message: "\(text): ErrImagePull: \(retries.cause ?? "")")
    }
    guard context.isDueElseScheduleWakeUp(retries.due) else { return }
    pending = (request, context.now)
    progressReportedAt = nil
    context.commands.append(.image(container: container, request))
  }

  mutating func handle(
    _ progress: PullProgress, of request: ImageRequest, _ context: inout PrerequisiteContext
  ) {
    guard pending?.request == request else { return }
    var text = "Pulling image \"\(name)\""
    if let lastReport = progressReportedAt {
      guard context.now - lastReport >= Self.progressInterval, progress.totalBytes > 0 else {
        return
      }
      text += ": \(progress.receivedBytes >> 20) of \(progress.totalBytes >> 20) MiB"
    }
    progressReportedAt = context.now
    context.events.append(.normal("Pulling", text, container: container))
  }

  mutating func handle(
    _ outcome: ImageRequestResult, of request: ImageRequest, _ context: inout PrerequisiteContext
  ) {
    guard let pending, pending.request == request else { return }
    self.pending = nil
    switch outcome {
    case .present(let image):
      setImage(image, "Container image \"\(name)\" already present on machine", &context)
    case .pulled(let image):
      let elapsed = Duration.milliseconds((context.now - pending.since).milliseconds).goText
      let size = "Image size: \(image.sizeBytes) bytes."
      setImage(image, "Successfully pulled image \"\(name)\" in \(elapsed). \(size)", &context)
    case .absent:
      // Keep retrying, because the image may be loaded at any time, and checking is cheap.
      let text = "Container image \"\(name)\" is not present with pull policy of Never"
      waitingReason = WaitingReason(reason: "ErrImageNeverPull", message: text)
      retries.recordFailure(text, now: context.now)
    case .invalidName(let cause):
      waitingReason = WaitingReason(reason: "InvalidImageName", message: cause)
      retries.recordFailure(cause, now: context.now, backoff: context.backoff)
    case .failed(let cause):
      let message = isVolume ? "volume image \"\(name)\": \(cause)" : cause
      waitingReason = WaitingReason(reason: "ErrImagePull", message: message)
      retries.recordFailure(cause, now: context.now, backoff: context.backoff)
      backoffStartsAt = context.now + Self.errorDisplayTime
      context.events.append(
        .warning("Failed", "Failed to pull image \"\(name)\": \(cause)", container: container))
    }
  }

  private mutating func setImage(
    _ image: UnpackedImage, _ text: String, _ context: inout PrerequisiteContext
  ) {
    self.image = image
    self.image?.labels = ""
    waitingReason = nil
    context.events.append(.normal("Pulled", text, container: container))
    if attempt == 1, !image.labels.isEmpty {
      context.events.append(.normal("ImageLabels", image.labels, container: container))
    }
  }
}

import Base
import EventLoop
import ImageStore
import Linux
import NodeAgentCore

/// Tells the agent's core each second what the host has left and whether it is to go down, and
/// carries out the core's surveys. It is used on the loop's thread only.
final class PressureMonitor {
  private let host: CoreHost<AgentCore>
  private let images: ImageService
  private let loop: EventLoop
  private let logger: Logger
  private let stocks: HostResources
  private let surveyor: Surveyor
  private let shutdownFiles: ShutdownFiles
  /// The second thread serves a shortage of memory while the first walks through a full disk.
  private let workers: WorkerPool
  private let deletedVolumes: DeletedVolumes
  private let retention: Duration
  private var isExpiring = false
  private var expiryDue = Machine.now()
  private var timer: RepeatingTimer?
  private var lastComplaint: String?

  private static let interval = Duration.seconds(1)

  init(
    _ configuration: AgentConfiguration, host: CoreHost<AgentCore>, images: ImageService,
    loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.host = host
    self.images = images
    self.loop = loop
    self.logger = logger
    stocks = HostResources(nodeFolder: configuration.folder, imageFolder: configuration.imageFolder)
    surveyor = Surveyor(podsFolder: configuration.podsFolder)
    shutdownFiles = ShutdownFiles(NodeDirectory(configuration.folder))
    deletedVolumes = DeletedVolumes(in: NodeDirectory(configuration.folder).volumesPath)
    retention = configuration.deletedVolumeRetention
    workers = try WorkerPool(threads: 2)
  }

  func start() {
    look()
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in self?.look() }
  }

  func close() { timer?.cancel() }

  private func look() {
    host.take(.measured(stocks.read()))
    expireDeletedVolumes()
    do throws(HostFailure) {
      host.take(.shutdown(try shutdownFiles.announcement()))
    } catch {
      complain(error)
    }
  }

  func mark(_ progress: NodeShutdown.Progress, of shutdown: NodeShutdown) {
    do throws(HostFailure) {
      try shutdownFiles.mark(progress, of: shutdown)
    } catch {
      complain(error)
    }
  }

  private func expireDeletedVolumes() {
    guard !isExpiring, expiryDue <= Machine.now() || deletedVolumes.isDiskAlmostFull else { return }
    expiryDue = Machine.now() + min(retention / 10, .seconds(60))
    isExpiring = true
    removeDeletedVolumes(olderThan: retention) { [self] in isExpiring = false }
  }

  private func removeDeletedVolumes(olderThan age: Duration, then next: @escaping () -> Void) {
    loop.offload(to: workers) { [deletedVolumes] in
      Result { () throws(Errno) in try deletedVolumes.expire(after: age) }
    } completion: { [self] outcome in
      if case .failure(let error) = outcome {
        complain(HostFailure("cannot remove a deleted volume: \(error)"))
      }
      next()
    }
  }

  /// Deleted volumes are removed before any image or pod.
  func perform(_ survey: Survey) {
    guard [.nodeBytes, .nodeInodes].contains(survey.signal) else {
      return removeImages(for: survey)
    }
    removeDeletedVolumes(olderThan: .zero) { [self] in removeImages(for: survey) }
  }

  private func removeImages(for survey: Survey) {
    guard stocks.isUsedByImages(survey.signal) else { return measure(survey) }
    images.removeUnused { [self] in measure(survey) }
  }

  private func measure(_ survey: Survey) {
    let running = host.core.runningContainers
    loop.offload(to: workers) { [surveyor] in
      Result { () throws(HostFailure) in try surveyor.perform(survey, running: running) }
    } completion: { [self] outcome in
      var uses: [String: PodUse] = [:]
      switch outcome {
      case .success(let measured): uses = measured
      case .failure(let failure): complain(failure)
      }
      host.take(.surveyed(survey.signal, uses: uses, stocks: stocks.read()))
    }
  }

  /// Logs a persistent failure only once.
  private func complain(_ failure: HostFailure) {
    guard failure.message != lastComplaint else { return }
    lastComplaint = failure.message
    logger.warn(
      "failed to monitor the node for resource pressure or shutdown", ["error": failure.message])
  }
}

import Base
import EventLoop
import ImageStore
import Linux
import NodeAgentCore

/// Reports the host's available resources and shutdown requests to `AgentCore` every second, and
/// performs its usage scans. Use it only on the loop's thread.
final class PressureMonitor {
  private let host: CoreHost<AgentCore>
  private let images: ImageService
  private let loop: EventLoop
  private let logger: Logger
  private let hostResources: HostResourceReader
  private let usageScanner: PodUsageScanner
  private let shutdownFiles: NodeShutdownFiles
  /// Two threads, so that memory pressure can be handled during a slow disk scan.
  private let workers: WorkerPool
  private let deletedVolumes: DeletedVolumeStore
  private let retention: Duration
  private var isExpiring = false
  private var expiryDue = Machine.now()
  private var timer: RepeatingTimer?
  private var lastError: String?

  private static let interval = Duration.seconds(1)

  init(
    _ configuration: AgentConfiguration, host: CoreHost<AgentCore>, images: ImageService,
    loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.host = host
    self.images = images
    self.loop = loop
    self.logger = logger
    hostResources = HostResourceReader(
      nodeDirectory: configuration.directory, imageDirectory: configuration.imageDirectory)
    usageScanner = PodUsageScanner(podsDirectory: configuration.podsDirectory)
    shutdownFiles = NodeShutdownFiles(NodeDirectory(configuration.directory))
    deletedVolumes = DeletedVolumeStore(in: NodeDirectory(configuration.directory).volumesPath)
    retention = configuration.deletedVolumeRetention
    workers = try WorkerPool(threads: 2)
  }

  func start() {
    pollHostState()
    timer = loop.scheduleRepeating(every: Self.interval) { [weak self] in self?.pollHostState() }
  }

  func close() { timer?.cancel() }

  private func pollHostState() {
    host.enqueue(.resourcesMeasured(hostResources.readAvailableResources()))
    expireDeletedVolumes()
    do throws(HostOperationError) {
      host.enqueue(.shutdown(try shutdownFiles.activeRequest()))
    } catch {
      reportError(error)
    }
  }

  func saveProgress(_ progress: NodeShutdownRequest.Progress, of shutdown: NodeShutdownRequest) {
    do throws(HostOperationError) { try shutdownFiles.saveProgress(progress, of: shutdown) } catch {
      reportError(error)
    }
  }

  private func expireDeletedVolumes() {
    guard !isExpiring, expiryDue <= Machine.now() || deletedVolumes.isDiskAlmostFull else { return }
    expiryDue = Machine.now() + min(retention / 10, .seconds(60))
    isExpiring = true
    removeDeletedVolumes(olderThan: retention) { [self] in isExpiring = false }
  }

  private func removeDeletedVolumes(olderThan age: Duration, then next: @escaping () -> Void) {
    loop.runInBackground(to: workers) { [deletedVolumes] in
      Result { () throws(Errno) in try deletedVolumes.removeExpiredVolumes(after: age) }
    } completion: { [self] outcome in
      if case .failure(let error) = outcome {
        reportError(HostOperationError("cannot remove a deleted volume: \(error)"))
      }
      next()
    }
  }

  /// Deleted volumes are removed before any image or pod.
  func perform(_ scan: UsageScanRequest) {
    guard [.nodeBytes, .nodeInodes].contains(scan.signal) else { return removeImages(for: scan) }
    removeDeletedVolumes(olderThan: .zero) { [self] in removeImages(for: scan) }
  }

  private func removeImages(for scan: UsageScanRequest) {
    guard hostResources.isUsedByImages(scan.signal) else { return measurePodUsage(scan) }
    images.removeUnusedImages { [self] in measurePodUsage(scan) }
  }

  private func measurePodUsage(_ scan: UsageScanRequest) {
    let running = host.core.runningContainers
    loop.runInBackground(to: workers) { [usageScanner] in
      Result { () throws(HostOperationError) in try usageScanner.perform(scan, running: running) }
    } completion: { [self] outcome in
      var usage: [String: PodResourceUsage] = [:]
      switch outcome {
      case .success(let measured): usage = measured
      case .failure(let failure): reportError(failure)
      }
      host.enqueue(
        .usageScanned(scan.signal, usage: usage, available: hostResources.readAvailableResources()))
    }
  }

  /// Logs a persistent failure only once.
  private func reportError(_ failure: HostOperationError) {
    guard failure.message != lastError else { return }
    lastError = failure.message
    logger.warn(
      "failed to monitor the node for resource pressure or shutdown", ["error": failure.message])
  }
}

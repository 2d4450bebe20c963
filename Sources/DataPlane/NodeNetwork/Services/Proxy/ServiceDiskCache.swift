import Base
import EventLoop
import Linux
import NodeNetworkCore

/// The proxy's disk cache of Services, endpoints and nodes. It is used if the store is unavailable
/// when the proxy starts. All file access runs on a worker thread.
final class ServiceDiskCache {
  private let path: String
  private let readPods: ProxySettings.PodReader
  private let bootID: String
  private let loop: EventLoop
  private let worker: WorkerPool
  private let logger: Logger
  private let deliver: (NetworkChangeBatch) -> Void
  private var writer: ServiceCacheWriter
  /// Set while the proxy uses the cached records.
  private var cached: CachedServices?
  private var cachedPods: [String: LocalPod]?
  private var hasListed = false
  private var isWriting = false
  private var isSyncScheduled = false
  private var lastFailure: Errno?

  /// The store has this long to respond before the cache is used.
  private static let storeTimeout = Duration.seconds(2)
  /// The longest delay before a change is synced to disk. It is also the retry delay.
  private static let syncDelay = Duration.seconds(5)
  private static let pollSecondsMax = 10

  init(
    in directory: String, _ settings: ProxySettings, loop: EventLoop, logger: Logger,
    deliver: @escaping (NetworkChangeBatch) -> Void
  ) throws(Errno) {
    path = directory + "/services"
    (readPods, self.loop, self.logger, self.deliver) = (settings.readPods, loop, logger, deliver)
    bootID = try Machine.bootID()
    worker = try WorkerPool(threads: 1)
    writer = ServiceCacheWriter(node: settings.node, boot: bootID)
    loop.schedule(after: Self.storeTimeout) { [weak self] in self?.loadFromDisk() }
  }

  /// Saves a batch from the store, and returns the batch that the proxy must apply.
  func saveAndReturnChangesToApply(_ batch: NetworkChangeBatch) -> NetworkChangeBatch {
    hasListed = true
    writer.apply(batch)
    // Defer the disk write, so that the kernel is updated first.
    loop.schedule(after: .zero) { [weak self] in self?.readPodsAndWriteChanges() }
    guard var cached = cached.take() else { return batch }
    return cached.replaceCachedRecords(with: batch)
  }

  // MARK: - Loading

  private func loadFromDisk() {
    guard !hasListed else { return }
    loop.runInBackground(to: worker) { [path, bootID] in
      Result { () throws(Errno) in CachedServices(decoding: try Files.read(path), boot: bootID) }
    } completion: { [self] outcome in
      guard !hasListed else { return }
      switch outcome {
      case .failure(.notFound): break
      case .failure(let error):
        logger.warn("failed to read the disk cache of Services", ["path": path, "error": error])
      case .success(nil): logger.warn("ignoring the corrupt disk cache of Services", ["path": path])
      case .success(let services?):
        if !services.isIntact {
          logger.warn("ignoring corrupt changes in the disk cache of Services", ["path": path])
        }
        logger.warn("the store is not responding; using the disk cache of Services")
        cached = services
        pollPods(everySeconds: 1)
      }
    }
  }

  /// Polls the node's pods until the store responds. The interval grows while nothing changes.
  private func pollPods(everySeconds seconds: Int) {
    loop.runInBackground(to: worker) { [readPods] in
      readPods(true)
    } completion: { [self] pods in
      guard cached != nil else { return }
      let hasChanged = exchange(&cachedPods, with: pods) != pods
      if hasChanged, let batch = cached?.takeUpdatedRecords(for: pods) { deliver(batch) }
      let next = hasChanged ? 1 : min(seconds + 1, Self.pollSecondsMax)
      loop.schedule(after: .seconds(next)) { [weak self] in self?.pollPods(everySeconds: next) }
    }
  }

  // MARK: - Saving

  private func readPodsAndWriteChanges() {
    guard !isWriting else { return }
    guard writer.beginReadingPods() else { return writeChanges() }
    isWriting = true
    loop.runInBackground(to: worker) { [readPods] in
      readPods(false)
    } completion: { [self] pods in
      writer.setPods(pods)
      writeChanges()
    }
  }

  private func writeChanges() {
    let next = writer.nextWrite()
    isWriting = next != nil
    guard let next else { return }
    loop.runInBackground(to: worker) { [path] in
      ServiceDiskCache.perform(next, at: path)
    } completion: { [self] failure in
      guard let failure else {
        (isWriting, lastFailure) = (false, nil)
        scheduleSync()
        return readPodsAndWriteChanges()
      }
      if exchange(&lastFailure, with: failure) != failure {
        logger.warn("failed to write the disk cache of Services", ["path": path, "error": failure])
      }
      writer.writeFailed()
      loop.schedule(after: Self.syncDelay) { [weak self] in
        self?.isWriting = false
        self?.readPodsAndWriteChanges()
      }
    }
  }

  private static func perform(_ write: ServiceCacheWriter.FileWrite, at path: String) -> Errno? {
    do throws(Errno) {
      switch write {
      case .append(let block): try Files.open(path, [.write, .append]).write(block)
      case .replace(let file):
        try Files.makeDirectories(Files.directory(of: path))
        try Files.replace(path, with: file)
      }
      return nil
    } catch {
      // Remove the cache after a failed write, because outdated contents would replace newer rules
      // in the kernel when the proxy restarts.
      for file in [path, path + ".new"] { try? Files.remove(file) }
      return error
    }
  }

  private func scheduleSync() {
    guard !exchange(&isSyncScheduled, with: true) else { return }
    loop.schedule(after: Self.syncDelay) { [self] in
      isSyncScheduled = false
      // Ignore errors. A power failure then loses the latest changes, which can also happen during
      // `syncDelay`.
      worker.run { [path] in try? Files.open(path, .write).syncData() }
    }
  }
}

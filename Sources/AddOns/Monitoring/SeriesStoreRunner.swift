import Base
import EventLoop
import Linux
import MonitoringCore
import PromQL

/// Runs a `SeriesStore` on a real directory. Call all methods on the event loop's thread.
final class SeriesStoreRunner {
  private let host: CoreHost<SeriesStore>
  private let disk: DiskThread
  private let encoder: WorkerPool
  /// The lock file. The directory is locked while it is open.
  private let lock: FileDescriptor
  private let loop: EventLoop
  private let logger: Logger

  /// The time limit for the last writes. The supervisor gives a process 10 s to exit.
  private static let closeTimeMax = Duration.seconds(5)

  init(_ settings: MonitorSettings, registry: MetricsRegistry, loop: EventLoop, logger: Logger)
    throws
  {
    let lock = try Self.lockDirectory(settings.directory)
    let host = CoreHost(SeriesStore(StorageRecovery(), limits: settings.limits), on: loop)
    disk = try DiskThread(root: settings.directory, loop: loop) { host.enqueue(.performed($1)) }
    encoder = try WorkerPool(threads: 1)
    self.lock = lock
    self.host = host
    self.loop = loop
    self.logger = logger
    try recoverStorage(settings)
    let metrics = StorageMetrics(registry)
    host.onStep = { [unowned host] _ in metrics.update(from: host.core) }
    host.setEffectHandler { [unowned self] in perform($0) }
    host.enqueue(.tick)
  }

  private static func lockDirectory(_ directory: String) throws(MonitorError) -> FileDescriptor {
    do {
      try Files.makeDirectories(directory)
      let file = try Files.open(directory + "/lock", [.write, .create])
      if try file.tryLock() { return file }
    } catch {
      throw .directory(directory, error)
    }
    throw .directoryInUse(directory)
  }

  private func recoverStorage(_ settings: MonitorSettings) throws(MonitorError) {
    do {
      let found = try StorageRecovery(reading: disk)
      for message in found.notes { perform(.log(message)) }
      host.core = SeriesStore(found, limits: settings.limits)
    } catch {
      throw .storage(directory: settings.directory, error)
    }
  }

  /// Calls `body` with the store's `SeriesWriter`, without copying it.
  func withWriter<Result>(_ body: (inout SeriesWriter) -> Result) -> Result {
    body(&host.core.writer)
  }

  /// Returns a snapshot of the samples. Query it on a worker thread, because it reads files.
  func snapshot() -> StorageSnapshot {
    host.core.snapshot { [disk] path, range throws(DiskError) in
      try disk.read(path, offset: UInt64(range.lowerBound), count: range.count)
    }
  }

  /// Runs the loop until the last samples are durable.
  func close() {
    var hasStepped = false
    host.onStep = { _ in hasStepped = true }
    loop.submitLocally { [host] in host.enqueue(.tick) }
    if !loop.run(atMost: Self.closeTimeMax, until: { hasStepped && host.core.isDurable }) {
      logger.warn(
        "timed out writing metrics to disk during shutdown; the most recent samples may be lost")
    }
    host.close()
    disk.close()
  }

  private func perform(_ effect: SeriesStore.Effect) {
    switch effect {
    case .perform(let operations): disk.submit(operations, token: DiskRequestID(0))
    case .wake(let instant): host.scheduleTick(at: instant)
    case .log(let message):
      logger.log(message.isWarning ? .warn : .info, message.text, pairs: message.fields)
    case .encode(let head):
      loop.runInBackground(to: encoder) {
        head.encoded()
      } completion: { [host] in
        host.enqueue(.encoded($0))
      }
    }
  }
}

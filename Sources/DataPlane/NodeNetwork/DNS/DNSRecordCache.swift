import Base
import EventLoop
import Linux
import NodeNetworkCore

/// A disk cache of the DNS records, used if the store is unreachable at startup.
///
///     saved --change--> writing --done--> throttled --timer--> saved, or writing after a change
final class DNSRecordCache {
  private let path: String
  private let loop: EventLoop
  private let worker: WorkerPool
  private let logger: Logger
  private let currentIndex: () -> NetworkRecordIndex
  private var phase = CacheWriteState.saved
  private var isOutdated = false

  private enum CacheWriteState {
    case saved, writing
    case throttled(LoopTimer)
  }

  /// The minimum time between writes, each of which replaces the entire file.
  private static let writeInterval = Duration.seconds(5)

  init(
    in directory: String, loop: EventLoop, worker: WorkerPool, logger: Logger,
    currentIndex: @escaping () -> NetworkRecordIndex
  ) {
    path = directory + "/names"
    self.loop = loop
    self.worker = worker
    self.logger = logger
    self.currentIndex = currentIndex
  }

  /// Returns the cached records, or nil if the cache is missing or invalid.
  func readRecords() -> NetworkRecordIndex? {
    do {
      if let index = NetworkRecordIndex(decoding: try Files.read(path)) { return index }
      logger.warn("ignoring the corrupt disk cache of DNS records", ["path": path])
    } catch {
      if error != .notFound { logWarning("failed to read the disk cache of DNS records", error) }
    }
    return nil
  }

  func markOutdated() {
    isOutdated = true
    if case .saved = phase { writeIfOutdated() }
  }

  /// Writes the remaining changes, and runs the event loop until they are on disk.
  func close() {
    finishWriting()
    writeIfOutdated()
    finishWriting()
  }

  private func finishWriting() {
    _ = loop.run(atMost: Self.writeInterval) { if case .writing = phase { false } else { true } }
    if case .throttled(let timer) = phase { loop.cancel(timer) }
  }

  private func writeIfOutdated() {
    phase = isOutdated ? .writing : .saved
    guard isOutdated else { return }
    isOutdated = false
    loop.runInBackground(to: worker) { [path, index = currentIndex()] in
      Result { () throws(Errno) in
        try Files.makeDirectories(Files.directory(of: path))
        try Files.replace(path, with: index.encoded())
      }
    } completion: { [self] outcome in
      if case .failure(let error) = outcome {
        logWarning("failed to write the disk cache of DNS records", error)
        isOutdated = true
      }
      phase = .throttled(loop.schedule(after: Self.writeInterval, writeIfOutdated))
    }
  }

  private func logWarning(_ text: String, _ error: Errno) {
    logger.warn(text, ["path": path, "error": "\(error)"])
  }
}

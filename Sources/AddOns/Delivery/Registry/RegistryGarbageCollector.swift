import Base
import DeliveryCore
import EventLoop
import ImageStoreCore
import Linux

/// Removes unused blobs while the registry is serving, without breaking pushes in progress.
///
/// The docker-registry process that accepts pushes is paused between manifest changes. Blobs that
/// it has reported as present are retained. A client that checks for a removed blob after the pause
/// finds it missing, and uploads it. Use this class only on the event loop's thread.
final class RegistryGarbageCollector {
  /// On success, a summary of what was removed.
  typealias Outcome = Result<String, any Error>

  weak var writer: RegistryServerProcess?
  private let storage: RegistryStorage
  private let retention: RetentionPolicy
  private let loop: EventLoop
  private let logger: Logger
  private var completions: [(Outcome) -> Void] = []

  private static let timeout = Duration.seconds(30)
  private static let retryDelay = Duration.milliseconds(2)

  init(storage: RegistryStorage, retention: RetentionPolicy, loop: EventLoop, logger: Logger) {
    self.storage = storage
    self.retention = retention
    self.loop = loop
    self.logger = logger
  }

  /// Collects garbage as soon as it is safe. Calls before that time share one collection.
  func collect(completion: @escaping (Outcome) -> Void) {
    completions.append(completion)
    if completions.count == 1 { attemptCollection(until: Machine.now() + Self.timeout) }
  }

  private func attemptCollection(until deadline: Instant) {
    do {
      if let summary = try collectIfSafe() { return finishCollection(.success(summary)) }
      guard Machine.now() < deadline else { throw RegistryError.busy }
      _ = loop.schedule(after: Self.retryDelay) { [self] in attemptCollection(until: deadline) }
    } catch {
      finishCollection(.failure(error))
    }
  }

  private func collectIfSafe() throws -> String? {
    guard let writer else { return nil }
    guard !writer.requests.isChangingManifest else {
      try writer.resume()
      return nil
    }
    guard try writer.pause(), !writer.requests.isChangingManifest else { return nil }
    guard writer.requests.isComplete else { throw RegistryError.incompleteLog }
    let (pausedAt, now) = (Machine.now(), Machine.wallTime())
    let inventory = try storage.inventory()
    let garbage = inventory.unusedDigests(
      under: retention, inUse: writer.requests.digestsInUse, at: now)
    let freedBytes = try storage.remove(garbage)
    return "removed \(garbage.count) of \(inventory.blobs.count) blobs, \(freedBytes >> 10) KiB; "
      + "pushes were paused for \((Machine.now() - pausedAt).milliseconds) ms"
  }

  private func finishCollection(_ outcome: Outcome) {
    let outcome = Result { try writer?.resume() }.flatMap { _ in outcome }
    switch outcome {
    case .success(let summary): logger.info(summary)
    case .failure(let error): logger.error("garbage collection failed", ["error": "\(error)"])
    }
    for completion in exchange(&completions, with: []) { completion(outcome) }
  }
}

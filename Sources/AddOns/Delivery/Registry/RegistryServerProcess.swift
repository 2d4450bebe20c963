import Base
import DeliveryCore
import EventLoop
import ImageStoreCore
import Linux

/// A running docker-registry process and the reader of its log. Use it only on the event loop's
/// thread.
final class RegistryServerProcess {
  let process: Process
  private(set) var requests = RegistryLogParser()
  private let storage: RegistryStorage
  private let logger: Logger
  private let log: FileDescriptor
  private var source: ReadSource?

  init(
    configurationFile: String, storage: RegistryStorage, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    let pipe = try Pipe()
    var specification = ProcessSpecification(
      "/usr/bin/docker-registry", ["serve", configurationFile])
    specification.descriptors = [nil, pipe.writer.rawValue, pipe.writer.rawValue]
    // docker-registry would interpret a Service's variables, such as REGISTRY_PORT, as settings.
    specification.environment = []
    process = try Process.spawn(specification)
    log = pipe.takeReader()
    self.storage = storage
    self.logger = logger
    source = try ReadSource(try log.duplicate(), loop: loop) { [weak self] outcome in
      if case .success(let bytes) = outcome { self?.handleLog(bytes) }
    }
  }

  /// Sends SIGSTOP. Returns true once all threads have stopped; `requests` then includes everything
  /// that the process has logged. Its clients wait in the meantime.
  func pause() throws -> Bool {
    try process.signal(.stop)
    let threads = try Files.list("/proc/\(process.pid)/task").compactMap { Int32($0) }
    guard try threads.allSatisfy({ try ProcessStatus.read(pid: $0)?.state == "T" }) else {
      return false
    }
    try readLog()
    return true
  }

  func resume() throws(Errno) { try process.signal(.continue) }

  func readLog() throws(Errno) {
    do throws(Errno) {
      while case let bytes = try log.read(64 << 10), !bytes.isEmpty { handleLog(bytes) }
    } catch {
      guard error == .wouldBlock else { throw error }
    }
  }

  private func handleLog(_ bytes: Bytes) {
    var effects: [RegistryLogParser.Effect] = []
    requests.receive(bytes, at: Machine.now(), into: &effects)
    for effect in effects {
      switch effect {
      case .log(let text): logger.info(text)
      case .markUsed(let digest):
        do {
          try storage.markUsed(digest)
        } catch {
          logger.error(
            "failed to mark an image blob as recently used; garbage collection may delete it",
            ["digest": digest, "error": error])
        }
      }
    }
  }
}

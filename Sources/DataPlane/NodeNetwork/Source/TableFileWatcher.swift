import Base
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore

/// Reloads a `ServiceTableFile` whenever it is written or replaced. An invalid file is an error at
/// startup. Later, it is logged and the last valid version stays in effect.
final class TableFileWatcher {
  private let path: String
  private let logger: Logger
  private let deliver: (NetworkChangeBatch) -> Void
  private var watch: DirectoryWatchSource?
  private var deliveredRecords = DeliveredRecords()
  private var text: Bytes?
  private var version: Int64 = 0

  init(
    _ path: String, loop: EventLoop, logger: Logger, deliver: @escaping (NetworkChangeBatch) -> Void
  ) throws(NetworkRecordSource.Failure) {
    self.path = path
    self.logger = logger
    self.deliver = { batch in loop.atIterationEnd { deliver(batch) } }
    do {
      // Start the watch before reading, so that no version is missed.
      watch = try DirectoryWatchSource(loop: loop) { [weak self] in self?.directoryChanged($0) }
      _ = try watch?.addWatch(Files.directory(of: path))
      try reloadFile()
    } catch {
      close()
      throw NetworkRecordSource.Failure(description: "\(path): \(error)")
    }
  }

  func close() { watch.take()?.close() }

  private func directoryChanged(_ changes: [DirectoryWatchSource.Change]) {
    let name = path.split(byte: "/").last ?? ""
    guard changes.contains(where: { $0.directory == nil || $0.name == name }) else { return }
    do { try reloadFile() } catch {
      logger.warn(
        "failed to reload the file; keeping the previously loaded Services",
        ["path": path, "error": "\(error)"])
    }
  }

  private func reloadFile() throws {
    let text = try Files.read(path)
    guard text != self.text else { return }
    self.text = text
    // Reject an empty file, because a failed command with redirected output leaves one.
    guard !text.isEmpty else {
      throw NetworkRecordSource.Failure(
        description: "the file is empty; to remove all Services, write []")
    }
    let records = try ServiceTableFile.records(in: text)
    let keys = try WireGuardKey.keysByNode(inTable: text)
    version += 1
    var batch = NetworkChangeBatch(
      deliveredRecords.replaceRecords(with: records), revision: version)
    batch.wireGuardKeys = keys
    deliver(batch)
  }
}

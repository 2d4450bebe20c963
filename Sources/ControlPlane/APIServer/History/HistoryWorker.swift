import Base
import ClusterHistory
import Cryptography
import EventLoop
import Linux
import Synchronization

/// A `HistoryRecorder` and the lock on its directory. `step` blocks, so call it on a worker thread.
final class HistoryWorker: Sendable {
  struct StepResult: Sendable {
    let effects: [HistoryRecorder.Effect]
    let interval: Duration
    let failure: String?
    let bytesUsed: Int
  }

  private let lock: FileDescriptor
  private let recorder: Mutex<HistoryRecorder>

  /// Returns nil while another process holds the directory's lock, such as the API server that this
  /// one is replacing.
  static func open(_ configuration: HistoryConfiguration, loop: EventLoop) throws(Errno)
    -> HistoryWorker?
  {
    try Files.makeDirectories(configuration.directory)
    let lock = try Files.open(configuration.directory, [.read, .directory])
    guard try lock.tryLock() else { return nil }
    var settings = configuration.settings
    // Use at most a tenth of the disk, because the store usually shares it.
    let share = Int(clamping: try Files.fileSystemSpace(configuration.directory).totalBytes / 10)
    settings.bytesMax = min(settings.bytesMax, max(share, 1 << 20))
    // Only the blocking methods of `DiskThread` are used, so its thread can be stopped immediately.
    let disk = try DiskThread(root: configuration.directory, loop: loop) { _, _ in }
    disk.close()
    return HistoryWorker(settings, disk: disk, lock: lock)
  }

  private init(_ settings: HistorySettings, disk: DiskThread, lock: consuming FileDescriptor) {
    self.lock = lock
    let secret = Bytes(Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount)))
    recorder = Mutex(
      HistoryRecorder(
        settings, disk: disk, secret: secret, entropy: Machine.randomUInt64(), at: Self.now
      ) { Hex.decode($0.text).flatMap(SymmetricKey.init) })
  }

  func step(_ events: [HistoryRecorder.Event]) -> StepResult {
    recorder.withLock {
      StepResult(
        effects: $0.step(events, at: Self.now), interval: $0.stepInterval, failure: $0.failure,
        bytesUsed: $0.bytesUsed)
    }
  }

  private static var now: ClockReading {
    ClockReading(instant: Machine.now(), wall: Machine.wallTime())
  }
}

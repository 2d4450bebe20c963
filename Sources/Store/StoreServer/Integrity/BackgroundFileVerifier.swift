import Base
import EventLoop
import Linux
import StoreServerCore

/// Verifies the files of a running member on a worker thread.
///
/// Every second it checks that the data directory and the log exist, and continues the current
/// pass, which verifies the checksums of all files. Files are opened by name, because the member's
/// own descriptors and mappings still work after a file has been deleted or replaced.
final class BackgroundFileVerifier {
  /// Damage that was found in the data directory.
  enum DetectedDamage: Sendable {
    case damaged(FilePath)
    /// The file `member` or `peers` does not have the expected content.
    case identityDamaged(String)
    case directoryRemoved
  }

  private let directory: String
  private let workers: WorkerPool
  private let passInterval: Duration
  /// The files that the current pass has not verified yet.
  private var remaining: ArraySlice<VerifiableFile> = []
  private var nextPass: Instant
  private var isBusy = false

  static let period = Duration.seconds(1)
  private static let bytesPerPeriod: UInt64 = 8 << 20
  private static let passIntervalMax = Duration.seconds(30)

  init(_ configuration: StoreConfiguration, workers: WorkerPool) {
    directory = configuration.dataDirectory
    self.workers = workers
    passInterval = min(configuration.integrity.checkPeriod, Self.passIntervalMax)
    // Delay the first pass, because recovery has just verified every file.
    nextPass = Machine.now() + passInterval
  }

  /// Verifies the next few files, and calls `report` on the event loop for any damage it finds.
  func verifyNextFiles(
    _ member: borrowing StoreMember, _ clusterIdentity: ClusterIdentity, on loop: EventLoop,
    report: @escaping (DetectedDamage) -> Void
  ) {
    guard !isBusy else { return }
    if remaining.isEmpty, loop.now >= nextPass {
      (remaining, nextPass) = (member.storedFiles[...], loop.now + passInterval)
    }
    var checks = member.activeFiles.map { (file: $0, readsContent: false) }
    var bytes: UInt64 = 0
    while bytes < Self.bytesPerPeriod, let file = remaining.popFirst() {
      checks.append((file, true))
      bytes += file.sizeMin
    }
    let identityFiles = clusterIdentity.files
    isBusy = true
    loop.runInBackground(to: workers) { [directory, checks] in
      BackgroundFileVerifier.findDamage(checks, and: identityFiles, in: directory)
    } completion: { [self] findings in
      isBusy = false
      for finding in findings { report(finding) }
    }
  }

  /// Returns a damaged file of the log or the manifest, or a missing or short segment. Blocks.
  func findDamagedFile(_ member: borrowing StoreMember) -> FilePath? {
    let (active, all) = (member.activeFiles, member.storedFiles)
    let damaged = active.first { !Self.isIntact($0, in: directory, readsContent: true) }
    return (damaged ?? all.first { !Self.isIntact($0, in: directory, readsContent: false) })?.path
  }

  private static func findDamage(
    _ checks: [(file: VerifiableFile, readsContent: Bool)], and identityFiles: [String: Bytes],
    in directory: String
  ) -> [DetectedDamage] {
    let damaged = checks.filter { !isIntact($0.file, in: directory, readsContent: $0.readsContent) }
    let changed = identityFiles.filter { name, content in
      !runIgnoringUnrelatedErrors { try Files.read("\(directory)/\(name)") == content }
    }
    guard runIgnoringUnrelatedErrors({ try Files.status(directory).kind == .directory }) else {
      return [.directoryRemoved]
    }
    return changed.map { DetectedDamage.identityDamaged($0.key) }
      + damaged.map { DetectedDamage.damaged($0.file.path) }
  }

  private static func isIntact(_ file: VerifiableFile, in directory: String, readsContent: Bool)
    -> Bool
  {
    runIgnoringUnrelatedErrors {
      let path = "\(directory)/\(file.path.text)"
      guard readsContent else { return try Files.status(path).size >= file.sizeMin }
      if file.isLogSegment {
        // The log is written with direct I/O, so reading it must not fill the page cache.
        do {
          let descriptor = try Files.open(path, [.read, .direct])
          let size = try descriptor.status().size
          return try file.isIntact(size: size) { try descriptor.readDirect($1, at: $0) }
        } catch {
          guard error as? Errno == .invalid else { throw error }
        }
      }
      let descriptor = try Files.open(path, [.read])
      let size = try descriptor.status().size
      return try file.isIntact(size: size) { try descriptor.read($1, at: $0) }
    }
  }

  /// Runs a check and returns its result. Errors that do not indicate damage, such as a lack of
  /// file descriptors, count as a pass.
  private static func runIgnoringUnrelatedErrors(_ check: () throws -> Bool) -> Bool {
    do {
      return try check()
    } catch {
      let damage: [Errno?] = [.notFound, .notDirectory, .inputOutput, .badMessage]
      return !damage.contains(error as? Errno)
    }
  }
}

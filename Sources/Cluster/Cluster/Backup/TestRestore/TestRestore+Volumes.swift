import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent

extension TestRestore {
  /// Checks that tar can read every volume that the backup lists, and returns their names. It
  /// extracts nothing.
  func verifyVolumes() throws -> Set<String> {
    guard let volumes = try archive.readVolumes() else { return [] }
    var pending = Dictionary(grouping: volumes) { VolumeBackup.path(ofPart: $0.part) }
    var listing: TarListProcess?
    try archive.readEntries(prefix: BackupFormat.volumesPrefix) { event in
      switch event {
      case .begin(let path):
        listing = try pending.removeValue(forKey: path).map(TarListProcess.init)
      case .contents(let bytes): try listing?.write(bytes)
      case .end:
        guard let finished = listing.take() else { return }
        try finished.closeInputAndWait()
        steps.printStep("volume", "read \(finished.claims)")
      }
    }
    if let path = pending.keys.min() {
      throw CommandError("\(path) is missing from \(archive.name)")
    }
    return Set(volumes.map(\.name))
  }
}

/// A tar process that reads one entry of a backup, and requires each volume's directory in it.
private final class TarListProcess {
  let claims: String
  private let process: Process
  private var input: FileDescriptor?

  private static let errorsFile = TestRestoreProcess.directory + "/logs/tar.log"

  init(_ volumes: [VolumeIndex.Volume]) throws {
    guard let tar = Process.findExecutable("tar", path: SubprocessResult.searchPath) else {
      throw CommandError("tar was not found", advice: "install the tar package")
    }
    let pipe = try Pipe()
    let errors = try Files.open(Self.errorsFile, [.write, .create, .truncate])
    defer { extendLifetime(errors) }
    var program = ProcessSpecification(
      tar, ["--list", "--file=-", "--"] + volumes.map { $0.name + "/data" })
    (program.descriptors, program.environment) = ([pipe.reader.rawValue, nil, errors.rawValue], [])
    process = try Process.spawn(program)
    claims = volumes.map(\.claim).joined(separator: ", ")
    input = pipe.takeWriter()
  }

  func write(_ bytes: Bytes) throws {
    do throws(Errno) {
      try input?.write(bytes)
    } catch {
      // The exit code reports why tar stopped reading.
      if error != .brokenPipe { throw error }
    }
  }

  func closeInputAndWait() throws {
    input = nil
    guard try process.wait() != .exited(code: 0) else { return }
    let reason = try Files.read(Self.errorsFile).text.split(byte: "\n").first ?? ""
    throw CommandError("cannot read the data of \(claims): \(reason)")
  }
}

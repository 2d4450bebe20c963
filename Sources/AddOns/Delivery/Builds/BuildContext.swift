import Base
import DeliveryCore
import ImageStoreCore
import KubeClient
import Linux

/// The files of a folder that a build needs, as a tar whose parts are read when they are sent.
struct BuildContext {
  private(set) var parts: [APIClient.InputPart] = []
  private let folder: String
  private let rules: IgnoreRules
  private var fileCount = 0
  private var sizeBytes: UInt64 = 0

  static let dockerfileName = "Dockerfile"
  private static let partBytes: UInt64 = 256 << 10
  private static let gibibytesMax: UInt64 = 8
  private static let filesMax = 500_000

  init(folder: String, dockerfile: String) throws {
    let dockerfile = dockerfile.hasPrefix(bytes: "/") ? dockerfile : "\(folder)/\(dockerfile)"
    let status = try reading(dockerfile) { try Files.status($0) }
    let ignoreFiles = [
      dockerfile + ".dockerignore", folder + "/.containerignore", folder + "/.dockerignore",
    ]
    self.folder = folder
    rules =
      try ignoreFiles.first(where: Files.exists).map { path in
        try reading(path) { try IgnoreRules(Files.read($0).text) }
      } ?? IgnoreRules("")
    add(TarWriter.folder(TarPath("source"), mode: 0o755))
    try addContents(of: "")
    // The Dockerfile comes last, so that nothing is built of an upload that was cut short.
    try add(file: dockerfile, status, as: TarPath(Self.dockerfileName))
    add(TarWriter.ending)
  }

  var summary: String { "\(fileCount - 1) files, \((sizeBytes + 1023) / 1024) KiB" }

  /// `prefix` is empty, or a subfolder's relative path with a slash at its end.
  private mutating func addContents(of prefix: String) throws {
    for name in try reading("\(folder)/\(prefix)", { try Files.list($0) }).sorted() {
      let relative = prefix + name
      let isIgnored = rules.ignores(relative)
      if isIgnored, !rules.mayHaveExceptions(below: relative) { continue }
      let (path, entry) = ("\(folder)/\(relative)", TarPath("source/" + relative))
      let status = try reading(path) { try Files.status($0, followLinks: false) }
      if status.kind == .folder {
        // The receiver has no capability to fill a folder that is read-only.
        if !isIgnored { add(TarWriter.folder(entry, mode: status.mode & 0o777 | 0o700)) }
        try addContents(of: relative + "/")
      } else if status.kind == .link, !isIgnored {
        add(TarWriter.link(entry, to: try reading(path, Files.linkTarget)))
      } else if status.kind == .file, !isIgnored {
        try add(file: path, status, as: entry)
      }
    }
  }

  private mutating func add(file path: String, _ status: FileStatus, as entry: TarPath) throws {
    fileCount += 1
    sizeBytes += status.size
    guard fileCount <= Self.filesMax, sizeBytes <= Self.gibibytesMax << 30 else {
      throw BuildFailure(
        "the build context \(folder) exceeds the limit of \(Self.filesMax) files "
          + "or \(Self.gibibytesMax) GiB; "
          + "exclude unneeded files in .dockerignore")
    }
    let frame = TarWriter.file(entry, sizeBytes: Int64(status.size), mode: status.mode & 0o777)
    add(frame.header)
    for offset in stride(from: 0, to: status.size, by: Int(Self.partBytes)) {
      let count = Int(min(Self.partBytes, status.size - offset))
      parts.append {
        let part = try reading(path) { try Files.open($0, .read).read(count, at: offset) }
        guard part.count == count else {
          throw BuildFailure(
            "\(path) was truncated during the upload of the build context; run the build again")
        }
        return part
      }
    }
    add(frame.padding)
  }

  private mutating func add(_ bytes: Bytes) { parts.append { bytes } }
}

/// Names the path in any error of `read`.
private func reading<Value>(_ path: String, _ read: (String) throws -> Value) throws -> Value {
  do {
    return try read(path)
  } catch {
    throw BuildFailure("cannot read \(path): \(error)")
  }
}

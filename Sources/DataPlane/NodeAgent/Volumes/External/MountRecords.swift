import Base
import Linux
import NodeAgentCore

/// A directory of `MountRecord`s, one file for each. Every call blocks.
struct MountRecords: Sendable {
  private let directory: String

  init(of pod: PodDirectory) { directory = pod.path + "/mounts" }

  /// The staged CSI volumes of a node, by attachment name.
  init(of node: NodeDirectory) { directory = node.path + "/staged" }

  var exists: Bool { Files.exists(directory) }

  func listNames() throws(HostOperationError) -> [String] {
    try mapErrnoToHostFailure(to: "list \(directory)") { () throws(Errno) in
      guard exists else { return [] }
      // Files without the `.json` suffix are temporary files from an interrupted write.
      return try ignoringErrno(.notFound) { () throws(Errno) in try Files.list(directory) }?
        .filter { $0.hasSuffix(".json") }.map { String($0.dropLast(5)) }.sorted() ?? []
    }
  }

  func readAll() throws(HostOperationError) -> [(name: String, record: MountRecord)] {
    try listNames().map { name throws(HostOperationError) in try read(name).map { (name, $0) } }
      .compactMap(\.self)
  }

  func read(_ name: String) throws(HostOperationError) -> MountRecord? {
    try readStateFile(filePath(name), MountRecord.init(decoding:))
  }

  func write(_ record: MountRecord, as name: String) throws(HostOperationError) {
    guard try read(name) != record else { return }
    try mapErrnoToHostFailure(to: "write \(filePath(name))") { () throws(Errno) in
      try Files.makeDirectories(directory)
      try Files.syncDirectory(Files.directory(of: directory))
      try Files.replace(filePath(name), with: record.encoded)
    }
  }

  func remove(_ name: String) throws(HostOperationError) {
    try HostFileOperations.removeTree(filePath(name))
  }

  private func filePath(_ name: String) -> String { "\(directory)/\(name).json" }
}

import Base
import Linux
import NodeAgentCore

extension VolumeEnvironmentFile {
  /// Reads the files that exist. Blocks the thread.
  static func read(_ files: [VolumeEnvironmentFile], of pod: PodDirectory)
    throws(HostOperationError)
    -> Contents
  {
    var contents = Contents()
    for file in files {
      let name = "\(file.path) in the volume \(file.volume)"
      guard Pod.isValidUID(file.volume) else { throw HostOperationError("cannot read \(name)") }
      let bytes = try mapErrnoToHostFailure(to: "read \(name)") { () throws(Errno) in
        try ignoringErrno(.notFound) { () throws(Errno) in try file.read(of: pod) }
      }
      guard bytes?.count ?? 0 <= bytesMax else {
        throw HostOperationError("\(name) is larger than 1 MiB")
      }
      contents[file] = bytes
    }
    return contents
  }

  /// The pod controls the volume, so the path may be a link to the host, a device or a FIFO.
  private func read(of pod: PodDirectory) throws(Errno) -> Bytes {
    let root = try Files.open("\(pod.path)/volumes/\(volume)", [.read, .directory])
    let found = try Files.resolvePath(path, in: root, .asRoot)
    guard try found.status().kind == .file else { throw .invalid }
    let file = try Files.open(found.procPath, .read)
    try found.close()
    return try file.read(Self.bytesMax + 1)
  }
}

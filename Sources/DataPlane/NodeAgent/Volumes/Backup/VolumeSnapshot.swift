import Base
import Linux
import NodeAgentCore

/// A temporary, crash-consistent copy of local volumes. Every call blocks.
///
///     snapshot/volumes/<name>/data   the copy of one volume
///     snapshot/work/<name>           the temporary files of its `VolumeCopy`
///     snapshot/tracing               a mount of tracefs, for each `BlockWriteTrace`
///     snapshot/errors                the standard error of tar
///
/// The pods are frozen only for the end of this local copy, so a slow client does not delay them.
struct VolumeSnapshot: Sendable {
  let node: NodeDirectory

  private var path: String { node.path + "/snapshot" }
  private var errorsFile: String { path + "/errors" }
  private var tracing: TracefsDirectory { TracefsDirectory(path: path + "/tracing") }

  var exists: Bool { Files.exists(path) }

  final class ArchiveStream: Sendable {
    let volumes: [String]
    fileprivate let process: Process
    fileprivate let output: FileDescriptor

    fileprivate init(volumes: [String], process: Process, output: consuming FileDescriptor) {
      self.volumes = volumes
      self.process = process
      self.output = output
    }
  }

  /// A set of volumes that share pods, together with those pods. The volumes are copied at the same
  /// point in time, because a database can keep its tables on one volume and its log on another.
  private struct VolumeGroup {
    var volumes: Set<String>
    var pods: Set<PodFreezer> = []
  }

  /// Copies the volume, and the volumes that share a pod with it.
  func create(of name: String) throws(HostOperationError) -> ArchiveStream {
    guard try node.listLocalVolumes().contains(where: { $0.name == name }) else {
      throw HostOperationError("the volume's data is missing from \(node.volumesPath)")
    }
    let tar = try TarProgram.findExecutable()
    for _ in 0..<3 {
      try removeCopies()
      let volumes = try volumeGroup(of: name).volumes.sorted().map { LocalVolume($0, of: node) }
      for volume in volumes { try volume.withMounted { () throws(HostOperationError) in } }
      try checkSpace(for: volumes)
      let copies = try volumes.map(startCopy)
      // Make a second pass over the earlier volumes, which changed while later ones were copied.
      for copy in copies + copies.dropLast() { try copy.copyWhileRunning() }
      let group = try volumeGroup(of: name)
      guard group.volumes == Set(volumes.map(\.name)) else { continue }
      var isConsistent = false
      try PodFreezer.withFrozenPods(group.pods) { () throws(HostOperationError) in
        let deadline = Machine.now() + PodFreezer.durationMax
        for copy in copies { try copy.copyWhileFrozen(deadline: deadline) }
        isConsistent = try self.volumeGroup(of: name).pods.allSatisfy {
          group.pods.contains($0) && $0.isStopped
        }
      }
      guard isConsistent else { continue }
      for copy in copies { try copy.makeReadable() }
      return try startArchiveStream(volumes.map(\.name), with: tar)
    }
    throw HostOperationError(
      "new pods started to use the volume during each of 3 attempts to copy it")
  }

  /// Returns the next part of the archive, or nothing at its end.
  func readNextChunk(_ stream: ArchiveStream) throws(HostOperationError) -> Bytes {
    try mapErrnoToHostFailure(to: "read the output of tar") { () throws(Errno) in
      try stream.output.read(64 << 10)
    }
  }

  /// Removes the copies. Throws if the archive was read to its end and is incomplete.
  func closeArchiveStream(_ stream: ArchiveStream, wasRead: Bool) throws(HostOperationError) {
    let exit = try mapErrnoToHostFailure(to: "wait for tar") { () throws(Errno) in
      if !wasRead { try stream.process.signal(.kill) }
      return try stream.process.wait()
    }
    let errors = Files.readKernelFile(errorsFile).prefix(300)
    try removeCopies()
    if wasRead, exit != .exited(code: 0) { throw HostOperationError("tar failed: \(errors)") }
  }

  func removeCopies() throws(HostOperationError) {
    tracing.removeInstances()
    try HostFileOperations.unmountAndRemoveTree(path)
  }

  /// Thaws the pods and removes the copies if an earlier node agent was killed during a backup.
  func cleanUpInterruptedBackup() throws(HostOperationError) {
    for pod in try node.listPodDirectories() where !localVolumeNames(of: pod).isEmpty {
      try PodFreezer(pod)?.thaw()
    }
    try removeCopies()
  }

  private func localVolumeNames(of pod: PodDirectory) -> Set<String> {
    Set(VolumeDirectories(pod).hostPaths.compactMap { LocalVolume(atPath: $0, of: node)?.name })
  }

  private func volumeGroup(of name: String) throws(HostOperationError) -> VolumeGroup {
    var group = VolumeGroup(volumes: [name])
    var users = try node.listPodDirectories().map { (pod: $0, volumes: localVolumeNames(of: $0)) }
    while let index = users.firstIndex(where: { !$0.volumes.isDisjoint(with: group.volumes) }) {
      let user = users.remove(at: index)
      group.volumes.formUnion(user.volumes)
      if let freezer = try PodFreezer(user.pod) { group.pods.insert(freezer) }
    }
    return group
  }

  /// Throws if the copies would fill the disk, which would cause evictions.
  private func checkSpace(for volumes: [LocalVolume]) throws(HostOperationError) {
    let disk = try mapErrnoToHostFailure(to: "create \(path)") { () throws(Errno) in
      try Files.makeDirectories(path)
      return try Files.fileSystemSpace(path)
    }
    let needed = UInt64(DiskUsage(of: volumes.map(\.data)).bytes) + disk.reservedBytes
    let available = try mapErrnoToHostFailure(to: "free space for \(path)") { () throws(Errno) in
      try DeletedVolumeStore(in: node.volumesPath).freeSpace { $0.availableBytes + $1 >= needed }
      return try Files.fileSystemSpace(path).availableBytes
    }
    guard available < needed else { return }
    throw HostOperationError(
      "not enough disk space for a temporary copy in \(path): "
        + "the node needs \((needed >> 20) + 1) MiB of free space")
  }

  private func startCopy(of volume: LocalVolume) throws(HostOperationError) -> any VolumeCopy {
    let (target, work) = ("\(path)/volumes/\(volume.name)", "\(path)/work/\(volume.name)")
    try mapErrnoToHostFailure(to: "create \(target)") { () throws(Errno) in
      try Files.makeDirectories(target)
      try Files.makeDirectories(work)
    }
    // Fall back to copying files, because a plain directory has no block device, and some kernels
    // cannot trace block devices.
    let image = VolumeImage(file: work + "/image", mountPoint: target)
    if let copy = try? VolumeImageCopy(of: volume.image, to: image, tracing: tracing) {
      return copy
    }
    return DirectoryCopy(of: volume.data, to: target + "/data", work: work)
  }

  private func startArchiveStream(_ names: [String], with tar: String) throws(HostOperationError)
    -> ArchiveStream
  {
    try mapErrnoToHostFailure(to: "run \(tar)") { () throws(Errno) in
      let pipe = try Pipe()
      let errors = try Files.open(errorsFile, [.write, .create, .truncate])
      defer { extendLifetime(errors) }
      var program = TarProgram.createArchiveCommand(tar, volumes: names, in: path + "/volumes")
      program.descriptors = [nil, pipe.writer.rawValue, errors.rawValue]
      program.deathSignal = .kill
      let process = try Process.spawn(program)
      return ArchiveStream(volumes: names, process: process, output: pipe.takeReader())
    }
  }
}

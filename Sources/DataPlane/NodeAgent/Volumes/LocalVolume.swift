import Base
import Linux
import NodeAgentCore
import Objects

/// A volume that this node provisioned for a PVC. Calls block, and can be interrupted and repeated.
///
///     volumes/<name>/image        the file system image, with the desired size
///     volumes/<name>/size         the size to which the file system was last expanded
///     volumes/<name>/files        its mount point
///     volumes/<name>/files/data   the directory that pods mount
///     volumes/<name>/unlimited    if there is no image: why `files` is a plain directory
///
/// Pods mount a subdirectory of the file system, so they do not see `lost+found`, and cannot write
/// to the node's disk by mistake while the image is not mounted.
struct LocalVolume {
  private let node: NodeDirectory
  let name: String

  init(_ name: String, of node: NodeDirectory) {
    self.name = name
    // A PersistentVolume stores the path, so it must not depend on how `--dir` was written.
    self.node = node.resolved
  }

  init?(atPath path: String, of node: NodeDirectory) {
    guard let name = path.split(byte: "/").dropLast(2).last else { return nil }
    self.init(String(name), of: node)
    guard path == data, Files.exists(directory) else { return nil }
  }

  private var directory: String { "\(node.volumesPath)/\(name)" }
  var image: VolumeImage { .init(file: directory + "/image", mountPoint: directory + "/files") }
  var data: String { image.mountPoint + "/data" }
  private var sizeFile: String { directory + "/size" }
  private var reasonFile: String { directory + "/unlimited" }
  private var isPlainDirectory: Bool { Files.exists(reasonFile) }
  /// A volume is created under this reserved name and then renamed, so it appears atomically.
  private var staging: LocalVolume { LocalVolume("." + name, of: node) }

  /// Without `retainsDeleted`, every deletion removes the data immediately.
  func execute(_ operation: DesiredVolumeState, retainsDeleted: Bool = true)
    -> VolumeOperationResult
  {
    do throws(HostOperationError) {
      switch operation {
      case .create(let bytes):
        let reason =
          bytes == DesiredVolumeState.unlimitedBytes ? "the PVC requests no size limit" : nil
        if !Files.exists(directory) { try create(bytes: bytes, unlimitedReason: reason) }
        return try ensureReady(bytes: bytes)
      case .retain(let bytes): return try ensureReady(bytes: bytes)
      case .recover(let bytes, let source, let claim):
        if !Files.exists(directory) { try recoverDeletedVolume(source, claim: claim) }
        return try ensureReady(bytes: bytes)
      case .softDelete(let claim) where retainsDeleted:
        try staging.remove()
        try softDelete(claim: claim)
        return .deleted
      case .delete, .softDelete, .deleteIfEmpty:
        try staging.remove()
        if operation == .deleteIfEmpty, try hasFiles() { return .deleted }
        try remove()
        return .deleted
      case .use, .release: return .failed("\(name) is not a CSI volume")
      }
    } catch {
      return .failed(error.message)
    }
  }

  /// Mounts the volume and keeps it mounted while `link` adds a pod as a user. It needs nothing
  /// from the store, so pods find their data after a reboot even if the store is unavailable.
  func withMounted(_ link: () throws(HostOperationError) -> Void) throws(HostOperationError) {
    let lock = try lock()
    defer { extendLifetime(lock) }
    if !isPlainDirectory {
      let wasMounted = image.isMounted
      try mount()
      do throws(HostOperationError) { _ = try growFileSystem(wasMounted: wasMounted) } catch {
        // The pod can use the volume at its old size. The next expansion attempt reports the error.
        try mount()
      }
      _ = try image.reserveSpaceIfSparse()
    }
    try link()
  }

  /// Returns the reason why the volume is a plain directory, or nil if it has its own file system.
  func unlimitedSizeReason() throws(HostOperationError) -> String? {
    isPlainDirectory ? try HostFileOperations.read(reasonFile).text : nil
  }

  /// Releases the mount and the loop device, as a reboot would.
  func unmount() throws(HostOperationError) {
    if image.isMounted { try image.unmount() }
  }

  // MARK: - Creation and removal

  /// Creates the volume. `populate` receives the directory that contains `data`. With
  /// `unlimitedReason`, the volume is a plain directory. With `replaces`, existing data is set
  /// aside once the new data is complete.
  func create(
    bytes: Int64, unlimitedReason: String? = nil, replaces: Bool = false,
    populate: (String) throws(HostOperationError) -> Void = { _ throws(HostOperationError) in }
  ) throws(HostOperationError) {
    try staging.remove()
    try staging.initialize(bytes: bytes, unlimitedReason: unlimitedReason)
    do throws(HostOperationError) {
      try populate(staging.image.mountPoint)
      if replaces { try moveToDeletedVolumes() }
    } catch {
      try staging.remove()
      throw error
    }
    try mapErrnoToHostFailure(to: "create \(directory)") { () throws(Errno) in
      try Files.rename(staging.directory, to: directory)
      try Files.syncDirectory(node.volumesPath)
      try Files.syncDirectory(node.path)
    }
  }

  private func initialize(bytes: Int64, unlimitedReason: String?) throws(HostOperationError) {
    try makeDataDirectory()
    if let reason = unlimitedReason ?? VolumeImage.unsupportedReason {
      return try write(reason, to: reasonFile)
    }
    // If the space cannot be reserved, use a plain directory, where a write to a full disk fails
    // immediately instead of being lost later.
    if let reason = try image.reserveSpace(bytes: bytes) {
      try image.remove()
      return try write(reason, to: reasonFile)
    }
    try image.format(from: image.mountPoint)
    try mapErrnoToHostFailure(to: "remove \(data)") { () throws(Errno) in
      try Files.removeDirectory(data)
    }
    do throws(HostOperationError) {
      try image.mount()
    } catch {
      try image.remove()
      try makeDataDirectory()
      return try write(error.message, to: reasonFile)
    }
    try write("\(bytes)", to: sizeFile)
  }

  /// Creates `data`, writable by every pod user. Its parents' modes deny access to host users.
  private func makeDataDirectory() throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "create \(data)") { () throws(Errno) in
      try Files.makeDirectories(data, mode: 0o700)
      try Files.setMode(data, 0o777)
    }
  }

  private func hasFiles() throws(HostOperationError) -> Bool {
    guard Files.exists(directory) else { return false }
    let lock = try lock()
    defer { extendLifetime(lock) }
    if Files.exists(image.file) { try image.mount() }
    guard Files.exists(data) else { return false }
    return try mapErrnoToHostFailure(to: "list \(data)") { () throws(Errno) in
      try !Files.list(data).isEmpty
    }
  }

  /// Moves the data to the `DeletedVolumeStore` under a new name, so that no claim can recover it.
  func moveToDeletedVolumes() throws(HostOperationError) {
    guard Files.exists(directory) else { return }
    let lock = try lock()
    defer { extendLifetime(lock) }
    guard try !isInUse() else { throw HostOperationError("a pod on the node is using the volume") }
    try unmount()
    try mapErrnoToHostFailure(to: "move \(directory)") { () throws(Errno) in
      try DeletedVolumeStore(in: node.volumesPath).addVolume(
        directory, named: "\(name).replaced-\(Machine.wallTime().milliseconds)", claim: "-")
    }
  }

  private func softDelete(claim: String) throws(HostOperationError) {
    guard Files.exists(directory) else { return }
    let lock = try lock()
    defer { extendLifetime(lock) }
    try unmount()
    try mapErrnoToHostFailure(to: "delete \(directory)") { () throws(Errno) in
      do throws(Errno) {
        try DeletedVolumeStore(in: node.volumesPath).addVolume(directory, named: name, claim: claim)
      } catch {
        // On a full disk, remove the volume now, because it would be removed to free space anyway.
        guard error == .noSpace else { throw error }
        try Mounts.removeTree(directory)
      }
    }
  }

  private func recoverDeletedVolume(_ source: String, claim: String) throws(HostOperationError) {
    if try node.listLocalVolumes().contains(where: { $0.name == source }) {
      throw HostOperationError("waiting until the volume \(source) is deleted, to recover its data")
    }
    let isRecovered = try mapErrnoToHostFailure(to: "recover \(source)") { () throws(Errno) in
      try DeletedVolumeStore(in: node.volumesPath).recoverVolume(
        source, claim: claim, to: directory)
    }
    guard isRecovered else {
      throw HostOperationError(
        "\(VolumeRecoveryConstants.lostMessage) \(source) of the PVC \(claim.prefix { $0 != "@" }), or it "
          + "belongs to an earlier namespace of that name; to get an empty volume, "
          + "remove the PVC's annotation \(VolumeRecoveryConstants.annotation)")
    }
  }

  private func remove() throws(HostOperationError) {
    guard Files.exists(directory) else { return }
    let lock = try lock()
    defer { extendLifetime(lock) }
    try unmount()
    try mapErrnoToHostFailure(to: "remove \(directory)") { () throws(Errno) in
      try Mounts.removeTree(directory)
      try Files.syncDirectory(node.volumesPath)
    }
  }

  // MARK: - Maintenance

  private func ensureReady(bytes: Int64) throws(HostOperationError) -> VolumeOperationResult {
    guard isPlainDirectory || Files.exists(image.file) else {
      throw HostOperationError(
        "the volume data in \(directory) is missing: restore that directory, or delete the "
          + "PersistentVolumeClaim; if the PVC was moved after a backup that was then restored, "
          + "run 'keelson hosts move-claim' again")
    }
    if let reason = try unlimitedSizeReason() { return .ready(path: data, unlimitedReason: reason) }
    let lock = try lock()
    defer { extendLifetime(lock) }
    let wasMounted = image.isMounted
    try mount()
    var reason = try image.reserveSpaceIfSparse()
    if reason == nil { reason = try image.reserveSpace(bytes: bytes) }
    if let reason {
      throw HostOperationError(
        "\(reason); free disk space on the node, or move the data to a new PVC")
    }
    return try growFileSystem(wasMounted: wasMounted) ? .ready(path: data) : .awaitsRestart
  }

  /// Mounts the image. If its file system has failed, unmounts it and kills the containers that use
  /// it, so that the next call can check it.
  private func mount() throws(HostOperationError) {
    do throws(HostOperationError) {
      try image.mount()
      guard image.hasFailed else { return }
      throw HostOperationError(
        "the volume's file system has failed, and recent writes may be lost; the containers "
          + "that use the volume will be killed, and the volume will be checked and remounted "
          + "automatically")
    } catch {
      try unmount()
      for pod in try node.listPodDirectories() {
        try VolumeDirectories(pod).killContainersAndUnmount(hostPath: data)
      }
      throw error
    }
  }

  /// Expands the file system to fill the image. Returns false if its use by a pod prevents that.
  private func growFileSystem(wasMounted: Bool) throws(HostOperationError) -> Bool {
    let bytes = try mapErrnoToHostFailure(to: "inspect \(image.file)") { () throws(Errno) in
      Int64(clamping: try Files.status(image.file).size)
    }
    if Files.exists(sizeFile), try HostFileOperations.read(sizeFile).text == "\(bytes)" {
      return true
    }
    if try !image.growMounted() {
      // Check for users only if the volume was already mounted. Pods' links to it survive a reboot,
      // but no pod runs before the volume has been mounted again.
      if wasMounted, try isInUse() { return false }
      let space = try HostFileOperations.fileSystemSpace(data)
      let used = space.totalBytes - min(space.totalBytes, space.availableBytes)
      try image.unmount()
      let growth = Result { () throws(HostOperationError) in
        try image.growUnmounted(to: bytes, usedBytes: used)
      }
      try image.mount()
      guard try growth.get() else { return false }
    }
    try write("\(bytes)", to: sizeFile)
    return true
  }

  /// Whether a pod uses the volume. A terminated pod does not count, because its replacement may
  /// arrive before it is cleaned up.
  private func isInUse() throws(HostOperationError) -> Bool {
    try node.listPodDirectories().filter { VolumeDirectories($0).hostPaths.contains(data) }.contains
    { pod in
      (try? pod.readDesiredState()?.isReleased != true) ?? true
    }
  }

  // MARK: - Files

  /// Locks the volume, because volume operations and pod setup run on different threads.
  private func lock() throws(HostOperationError) -> FileDescriptor {
    try HostFileOperations.lockDirectory(directory)
  }

  private func write(_ text: String, to file: String) throws(HostOperationError) {
    try HostFileOperations.replace(file, with: Bytes(text))
  }
}

import Base
import Linux
import NodeAgentCore

/// A `local` PersistentVolume that needs a mount of its own, because it is a block device or has
/// mount options. Every call blocks, and can be repeated.
struct LocalFileSystem {
  private let source: String
  private let settings: HostPath.LocalMountSettings
  private let isDevice: Bool

  private static let timeout = Duration.seconds(3600)

  init?(_ host: HostPath) {
    guard let settings = host.fileSystem else { return nil }
    (source, self.settings) = (host.path, settings)
    // A missing path is reported when the volume is linked.
    isDevice = (try? Files.status(host.path).kind) == .blockDevice
    guard isDevice || !settings.options.isEmpty else { return nil }
  }

  func mount(at target: String) throws(HostOperationError) {
    if Mounts.isMountPoint(target) { return }
    try HostFileOperations.makeDirectories(target, mode: 0o711)
    var arguments = ["--source", source, "--target", target]
    let options =
      (isDevice ? [] : ["bind"]) + settings.options + (settings.isReadOnly ? ["ro"] : [])
    if !options.isEmpty { arguments += ["-o", options.joined(separator: ",")] }
    // Two pods must not format the device at the same time.
    let lock = try mapErrnoToHostFailure(to: "lock \(source)") { () throws(Errno) in
      let file = try Files.open(source, .read)
      if isDevice { try file.lock() }
      return file
    }
    defer { extendLifetime(lock) }
    if isDevice { arguments += ["-t", try prepareDevice()] }
    do throws(HostOperationError) {
      try VolumeHostProgram("mount").run(arguments, timeout: Self.timeout)
    } catch  where !settings.options.isEmpty {
      throw HostOperationError(
        "\(error.message) (mountOptions: \(settings.options.joined(separator: ",")))")
    }
  }

  /// Formats an empty device, or checks its file system. Returns the file system's type.
  private func prepareDevice() throws(HostOperationError) -> String {
    let probe = try VolumeHostProgram("blkid").runAllowingFailure(
      ["-p", "-o", "export", source], timeout: Self.timeout)
    // blkid also exits with 2 if it cannot read the device, but then it prints an error.
    if probe.exit.shellCode == 2, probe.output.isEmpty, probe.errors.isEmpty {
      return try formatDevice()
    }
    let lines = probe.output.text.split(byte: "\n").map(String.init)
    guard probe.hasSucceeded, let type = lines.lazy.compactMap({ $0.removingPrefix("TYPE=") }).first
    else {
      throw HostOperationError(
        "\(source) has no file system, but is not empty; to discard its contents, run "
          + "'wipefs --all \(source)' on the node")
    }
    guard settings.type.isEmpty || settings.type == type else {
      throw HostOperationError(
        "\(source) contains \(type), but the volume's fsType is \(settings.type)")
    }
    // With -M, fsck skips a device that another pod has mounted. Exit code 4 means errors remain.
    if !settings.isReadOnly,
      try VolumeHostProgram("fsck").runAllowingFailure(["-M", "-a", source], timeout: Self.timeout)
        .exit
        .shellCode & 4 != 0
    {
      throw HostOperationError(
        "the file system needs manual repair: on the node, run 'fsck \(source)'")
    }
    return type
  }

  private func formatDevice() throws(HostOperationError) -> String {
    guard !settings.isReadOnly else {
      throw HostOperationError(
        "\(source) has no file system, and a read-only volume is not formatted")
    }
    let type = settings.type.isEmpty ? "ext4" : settings.type
    let options = type.hasPrefix("ext") ? ["-m", "0"] : []
    try VolumeHostProgram("mkfs." + type).run(options + [source], timeout: Self.timeout)
    return type
  }
}

import Base
import Cryptography
import Linux

/// The directory in which the builds of one image cache their layers. Only one build uses it at a
/// time.
///
///     storage/     buildah's images
///     steps/KEY    the ID of the image that a step built
///     tmp/         the directories of `--mount=type=cache`
///     busy         exists while the files may be incomplete
final class LayerCache {
  private let path: String
  private let lock: FileDescriptor
  /// The command that runs buildah on this storage.
  private(set) var buildah: [String] = []

  private static let kibibytesMax = 10 << 20
  /// The average number of builds between two measurements of the cache size. Measuring is slow,
  /// because it reads every directory.
  private static let measureInterval: UInt64 = 8

  init(path: String, report: (String) -> Void) throws {
    self.path = path
    lock = try Files.open(path + ".lock", [.write, .create], mode: 0o600)
    if try !lock.tryLock() {
      report("waiting for another build of this image")
      try lock.lock()
    }
    // After a crash or a restore from a backup, a layer may have lost the content of its files.
    if try Files.exists(path + "/busy") || Files.exists(path) && isTooLarge() {
      report("emptying the build cache")
      try Files.replace(path + "/busy", with: Bytes())
      for name in try Files.list(path) where name != "busy" {
        try Files.removeTree("\(path)/\(name)")
      }
    }
    for name in ["steps", "tmp", "probe/lower", "probe/upper", "probe/work"] {
      try Files.makeDirectories("\(path)/\(name)", mode: 0o755)
    }
    try Files.replace(path + "/busy", with: Bytes())
    let probe =
      #"cd "$1"; mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work,userxattr none lower 2>&-; umount lower"#
    let driver =
      (try? BuildToolRunner.runShellScript(probe, [path + "/probe"])) == nil ? "vfs" : "overlay"
    // `XDG_DATA_HOME` keeps buildah's record of which layers the registry already has in the cache
    // directory.
    buildah = [
      "env", "TMPDIR=\(path)/tmp", "XDG_DATA_HOME=\(path)", "buildah", "--root=\(path)/storage",
      "--storage-driver=\(driver)",
    ]
    try Files.makeDirectories("/var/lib/containers")
    try Files.makeSymbolicLink("/var/lib/containers/cache", to: path)
  }

  private func isTooLarge() throws -> Bool {
    guard Machine.randomUInt64().isMultiple(of: Self.measureInterval) else { return false }
    return Int(try BuildToolRunner.output(of: ["du", "-sk", path]).prefix(while: \.isNumber)) ?? 0
      > Self.kibibytesMax
  }

  /// Returns the cached image for these inputs, or builds it.
  func image(for inputs: [String], isReusable: Bool = true, build: () throws -> String) throws -> (
    id: String, isCached: Bool
  ) {
    let key = Digest.hash(Bytes((buildah + inputs).joined(separator: "\0")), .sha256)
    let file = "\(path)/steps/\(Hex.encode(key))"
    if isReusable, Files.exists(file) { return (try Files.read(file).text, true) }
    let id = try build()
    try Files.replace(file, with: Bytes(id))
    return (id, false)
  }

  /// Runs buildah on this cache's storage, and returns its standard output.
  func runBuildah(_ arguments: String...) throws -> String {
    try BuildToolRunner.output(of: buildah + arguments)
  }

  /// Flushes the cache's files to disk, and marks them as complete.
  func close() throws {
    _ = try runBuildah("rm", "--all")
    try Files.syncFileSystem(of: path)
    try Files.remove(path + "/busy")
  }
}

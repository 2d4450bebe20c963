import Base
import Linux
import NodeAgentCore

/// A folder whose files all change at one instant, laid out as the kubelet's are: programs that
/// reload their configuration watch for `..data` to be replaced.
///
///     ..7/app.conf     the files of one version
///     ..data   -> ..7
///     app.conf -> ..data/app.conf
///
/// Containers mount it read-only, so its paths can be trusted.
struct ProjectedDirectory {
  let path: String
  let owners: VolumeOwners

  private static let current = "..data"

  /// Names the version of the files that a folder shows now.
  static func version(at path: String) throws(Errno) -> String {
    let link = "\(path)/\(current)"
    return Files.exists(link) ? try Files.linkTarget(link) : "..0"
  }

  func ensure(_ files: [ExactString: VolumeContents.File]) throws(Errno) {
    let link = "\(path)/\(Self.current)"
    var version = try Self.version(at: path)
    if try !holds(files, in: "\(path)/\(version)") {
      version = "..\((Int(version.dropFirst(2)) ?? 0) &+ 1)"
      try write(files, to: "\(path)/\(version)")
      let draft = link + "_tmp"
      try Files.removeTree(draft)
      try Files.makeLink(draft, to: version)
      try Files.rename(draft, to: link)
    }
    try show(
      Set(files.keys.compactMap { VolumePath.parts($0.string).first.map { ExactString($0) } }),
      of: version)
  }

  private func holds(
    _ files: [ExactString: VolumeContents.File], in folder: String
  ) throws(Errno) -> Bool {
    guard Files.exists(folder) else { return false }
    for (name, file) in files {
      let place = "\(folder)/\(name.string)"
      guard Files.exists(place) else { return false }
      let status = try Files.status(place)
      guard status.kind == .file, status.mode == file.mode, status.group == owners.group,
        status.owner == owners.root + file.owner, try Files.read(place) == file.bytes
      else { return false }
    }
    var count = 0
    try DirectoryWalk.visit(folder) { if $0.status.kind == .file { count += 1 } }
    return count == files.count
  }

  private func write(_ files: [ExactString: VolumeContents.File], to folder: String) throws(Errno) {
    try Files.removeTree(folder)
    try owners.makeFolder(folder, mode: 0o755)
    for (name, file) in files {
      var above = folder
      for part in VolumePath.parts(name.string).dropLast() {
        above += "/" + part
        try owners.makeFolder(above, mode: 0o755)
      }
      let place = "\(folder)/\(name.string)"
      try Files.open(place, [.write, .create, .exclusive]).write(file.bytes)
      try Files.setOwner(place, user: owners.root + file.owner, group: owners.group)
      try Files.setMode(place, file.mode)
    }
  }

  /// Links the names at the top of a version, and removes other versions and their links.
  private func show(_ names: Set<ExactString>, of version: String) throws(Errno) {
    let present = Set(try Files.list(path).map { ExactString($0) })
    for name in names.subtracting(present).map(\.string) {
      try Files.makeLink("\(path)/\(name)", to: "\(Self.current)/\(name)")
    }
    for name in present.subtracting(names).map(\.string)
    where name != Self.current && name != version {
      let place = "\(path)/\(name)"
      // Anything else is a container's subPath or mount point.
      let isLink = try Files.status(place, followLinks: false).kind == .link
      if isLink || name.hasPrefix(bytes: "..") { try Files.removeTree(place) }
    }
  }
}

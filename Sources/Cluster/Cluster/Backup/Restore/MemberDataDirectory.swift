import Base
import ClusterCore
import CommandKit
import Linux

/// The data directory of a stopped store member. The directory itself is never moved, because it
/// can be a mount point.
struct MemberDataDirectory {
  let path: String

  /// The prefix of the subdirectories with previous data, which a member ignores.
  static let previousPrefix = "before-restore"

  /// The subdirectory in which a restore builds the new data.
  var stagingDirectory: String { "\(path)/\(Self.previousPrefix).draft" }

  /// Whether an entry of a data directory is part of the member's current data.
  static func isCurrentDataEntry(_ name: String) -> Bool {
    name != "lost+found" && !name.hasPrefix(bytes: previousPrefix)
  }

  /// Whether the member has data. A directory that cannot be read may have some.
  var exists: Bool {
    do { return try Files.list(path).contains(where: Self.isCurrentDataEntry) } catch {
      return error != .notFound
    }
  }

  /// Moves the current data to a subdirectory and returns it, or nil if there is no data.
  func moveAside() throws -> String? {
    try Self.moveAside(
      Files.exists(path) ? Files.list(path).filter(Self.isCurrentDataEntry) : [], in: path)
  }

  func installStagedData() throws {
    try Self.move(Files.list(stagingDirectory), from: stagingDirectory, to: path)
    try Files.removeDirectory(stagingDirectory)
  }

  static func moveAside(_ names: [String], in directory: String) throws -> String? {
    guard !names.isEmpty else { return nil }
    let previous = "\(directory)/\(previousPrefix)-\(Machine.wallTime().milliseconds)"
    try Files.makeDirectories(previous)
    try move(names, from: directory, to: previous)
    return previous
  }

  private static func move(_ names: [String], from source: String, to target: String) throws {
    try CommandError.withContext("cannot move the files in \(source) to \(target)") {
      for name in names { try Files.rename("\(source)/\(name)", to: "\(target)/\(name)") }
      try Files.syncDirectory(target)
      try Files.syncDirectory(source)
    }
  }
}

extension ClusterDirectory {
  func memberDataDirectory(of member: ClusterPlan.Member) -> MemberDataDirectory {
    MemberDataDirectory(path: dataPath(of: member.name))
  }
}

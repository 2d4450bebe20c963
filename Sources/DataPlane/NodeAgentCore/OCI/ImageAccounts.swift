import Base

/// The user and the groups that a container's processes run as.
public struct ContainerUser: Equatable, Sendable {
  public var id: UInt32
  public var group: UInt32
  /// All of the user's groups in ascending order, including `group`.
  public var groups: [UInt32]
}

/// The users and groups of an image, from passwd(5) and group(5). Invalid lines are skipped.
public struct ImageAccounts: Sendable {
  private var users: [(name: Substring, id: UInt32, group: UInt32, home: Substring)] = []
  private var groups: [(name: Substring, id: UInt32, members: [Substring])] = []

  public init(passwd: String = "", group: String = "") {
    for row in Self.parseRows(passwd) where row.count >= 4 {
      guard let id = Self.parseID(row[2]), let group = Self.parseID(row[3]) else { continue }
      users.append((row[0], id, group, row.count > 5 ? row[5] : ""))
    }
    for row in Self.parseRows(group) where row.count >= 3 {
      guard let id = Self.parseID(row[2]) else { continue }
      groups.append((row[0], id, row.count > 3 ? row[3].split(byte: ",") : []))
    }
  }

  /// Resolves the user from the security context, or else from the image's `user[:group]`.
  func resolveUser(for security: ContainerSecurityContext, imageUser: String)
    throws(HostOperationError)
    -> ContainerUser
  {
    let requested = security.user.map { "\($0)" } ?? imageUser
    let parts = requested.split(byte: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let number = parts[0].isEmpty ? 0 : Self.parseID(parts[0])
    // A numeric user is never looked up by name, or an image could map "1000" to root.
    let entry = users.first { number == nil ? $0.name == parts[0] : $0.id == number }
    guard let id = number ?? entry?.id else {
      throw HostOperationError(
        "the image runs as user \"\(parts[0])\", which is not in the image's /etc/passwd: "
          + "set securityContext.runAsUser")
    }
    var group = security.group ?? entry?.group ?? 0
    if security.group == nil, parts.count > 1, !parts[1].isEmpty {
      guard let named = Self.parseID(parts[1]) ?? groups.first(where: { $0.name == parts[1] })?.id
      else {
        throw HostOperationError(
          "the image runs as group \"\(parts[1])\", which is not in the image's /etc/group: "
            + "set securityContext.runAsGroup")
      }
      group = named
    }
    var all = Set([group] + security.otherGroups)
    if security.mergesImageGroups, let entry {
      all.formUnion(groups.filter { $0.members.contains(entry.name) }.map(\.id))
    }
    return ContainerUser(id: id, group: group, groups: all.sorted())
  }

  func groupID(named name: String) throws(HostOperationError) -> UInt32 {
    guard let group = groups.first(where: { $0.name.utf8.elementsEqual(name.utf8) }) else {
      throw HostOperationError(
        "the image's /etc/group has no group \"\(name)\": use the group's number")
    }
    return group.id
  }

  func homeDirectory(of user: ContainerUser) -> String {
    let home = users.first { $0.id == user.id }?.home ?? ""
    return home.isEmpty || home.utf8.contains(0) ? "/" : String(home)
  }

  private static func parseRows(_ text: String) -> [[Substring]] {
    text.utf8.split(separator: UInt8(ascii: "\n")).filter { $0.first != UInt8(ascii: "#") }.map {
      $0.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false).map(Substring.init)
    }
  }

  /// Parses an ID in 0...2^31-1. Larger numbers are rejected, because they include the ID -1, with
  /// which the process would remain root.
  static func parseID(_ text: Substring) -> UInt32? { Int32(text).flatMap(UInt32.init(exactly:)) }
}

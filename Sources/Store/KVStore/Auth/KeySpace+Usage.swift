public import Base

extension CertificateRoles {
  /// The role of node agents and proxies.
  public static let node: Bytes = "node"
}

/// An amount of space in the revision log.
public struct SpaceUsage: Hashable, Sendable {
  public var bytes: Int
  public var records: Int

  public init(bytes: Int = 0, records: Int = 0) {
    self.bytes = bytes
    self.records = records
  }

  public static func + (left: Self, right: Self) -> Self {
    Self(bytes: left.bytes + right.bytes, records: left.records + right.records)
  }

  public func exceeds(_ limit: Self) -> Bool { bytes > limit.bytes || records > limit.records }
}

extension KeySpace {
  /// Returns whether the client has one of these certificate roles, that role is defined, and the
  /// client is not an administrator.
  public func hasRole(_ identity: ClientIdentity, among names: [Bytes]) -> Bool {
    guard let certificateRoles, identity.organizations.contains(where: names.contains),
      !identity.organizations.contains(CertificateRoles.administrator)
    else { return false }
    return certificateRoles.roles.contains {
      names.contains($0.name) && identity.organizations.contains($0.name)
    }
  }

  public func hasLease(_ id: Int64) -> Bool { lessor.contains(id) }

  /// Measures the space used by the keys that only this node may write under the `node` role. Stops
  /// once the result exceeds `limit`, which bounds the work.
  public func usage(ofNode name: Bytes, withHistory: Bool, limit: SpaceUsage) -> SpaceUsage {
    var usage = SpaceUsage()
    var values: [UInt64] = []
    for range in keyRanges(ofNode: name) {
      var cursor = tree.cursor(from: range.start, to: range.end)
      var hasMore = true
      while hasMore {
        values.removeAll(keepingCapacity: true)
        hasMore = tree.readValues(&cursor, limit: 256, countedOnly: !withHistory, into: &values)
        for value in values {
          var ordinal = value & ~KeyTree.uncounted
          while ordinal != 0, let record = log.record(ordinal) {
            usage = usage + SpaceUsage(bytes: record.length, records: 1)
            if usage.exceeds(limit) { return usage }
            ordinal = withHistory && record.main > compacted ? record.previous : 0
          }
        }
      }
    }
    return usage
  }

  private func keyRanges(ofNode name: Bytes) -> [RangeUnion.Element] {
    let role = certificateRoles?.roles.first { $0.name == CertificateRoles.node }
    let own = (role?.permissions ?? []).filter { permission in
      switch permission.scope {
      case .key(let pattern), .prefix(let pattern): permission.canWrite && pattern.after != nil
      case .range, .grants: false
      }
    }
    return RangeUnion(own.compactMap { $0.scope.range(for: name) }).ranges
  }
}

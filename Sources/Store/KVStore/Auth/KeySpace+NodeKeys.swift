public import Base

extension KeySpace {
  /// Returns whether the role `node` lets exactly one node write the key, through `{cn}`.
  public func isOwnedByNode(_ key: Bytes) -> Bool {
    let role = certificateRoles?.roles.first { $0.name == CertificateRoles.node }
    return (role?.permissions ?? []).contains { permission in
      guard permission.canWrite else { return false }
      switch permission.scope {
      case .key(let pattern): return pattern.expandedKey(for: key) == key
      case .prefix(let pattern): return pattern.expandedKey(for: key).map(key.hasPrefix) ?? false
      case .range, .grants: return false
      }
    }
  }
}

extension CertificateRoles.KeyPattern {
  /// Expands `{cn}` to the component that the key has at its position. Nil if there is none.
  fileprivate func expandedKey(for key: Bytes) -> Bytes? {
    guard after != nil, key.hasPrefix(before) else { return nil }
    let end = key.firstOffset(from: before.count) { $0 == UInt8(ascii: "/") } ?? key.count
    return keyForCommonName(key[before.count..<end])
  }
}

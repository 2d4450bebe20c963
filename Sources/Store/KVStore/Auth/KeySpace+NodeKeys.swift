public import Base

extension KeySpace {
  /// Returns whether the `node` role allows writing the key through a `{cn}` pattern, so that only
  /// one node can write it.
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
  /// Returns the pattern with `{cn}` replaced by the corresponding path component of `key`, or nil
  /// if there is no such component.
  fileprivate func expandedKey(for key: Bytes) -> Bytes? {
    guard after != nil, key.hasPrefix(before) else { return nil }
    let end = key.firstOffset(from: before.count) { $0 == UInt8(ascii: "/") } ?? key.count
    return keyForCommonName(key[before.count..<end])
  }
}

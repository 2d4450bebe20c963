import Base
import NetworkModel

/// The annotations that look like restrictions, but are empty or misspelled.
extension NginxAnnotations {
  private static let allowList = "allowlist-source-range"
  private static let whiteList = "whitelist-source-range"
  private static let denyList = "denylist-source-range"
  private static let restrictions = [
    allowList, whiteList, denyList, "auth-url", "auth-type", "auth-secret", "auth-tls-secret",
    "auth-tls-match-cn", "limit-rps", "limit-rpm", "limit-connections",
  ]
  /// The number of annotations whose spelling is checked, which limits the cost.
  private static let spellingChecksMax = 200

  /// Checks the Ingress's own annotations, without those of its class, for empty restrictions.
  ///
  /// ingress-nginx denies all requests if a list of source ranges is empty. However, it reads
  /// `whitelist-source-range` only if that has a value and `allowlist-source-range` has none. A
  /// class with Keelson's own defaults ignores all empty values.
  mutating func checkEmptyRestrictions(in own: [String: String]) {
    let prefix = AnnotationReader.prefix
    let usesWhiteList =
      own[prefix + Self.allowList, default: ""].isEmpty
      && !own[prefix + Self.whiteList, default: ""].isEmpty
    let denying = [usesWhiteList ? Self.whiteList : Self.allowList, Self.denyList]
    for name in Self.restrictions {
      let key = prefix + name
      guard let value = own[key], value.split(byte: ",").allSatisfy({ $0.trimmed.isEmpty })
      else { continue }
      if denying.contains(name), policy.nginx != nil {
        reader.errors.append("\(key) is empty; list IP addresses or CIDRs, or remove it")
      } else if reader[name] == "" {
        emptyRestrictions.append(key)
        // Otherwise it would be reported as a value that ingress-nginx rejects.
        if !denying.contains(name) { reader.annotations[key] = nil }
      }
    }
  }

  /// Returns the keys that resemble the key of a restriction.
  static func misspelledRestrictions(among keys: [String]) -> [String] {
    keys.prefix(spellingChecksMax).filter { key in
      let text = key.lowercased().replacing(bytes: "_", with: "-")
      let (domain, name) = text.split(atFirst: "/") ?? ("", text[...])
      return
        (domain.isEmpty || domain.contains(bytes: "nginx") || domain.contains(bytes: "ingress"))
        && SpellingSuggester.nearest(to: String(name), among: restrictions) != nil
    }
  }
}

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
  /// Substrings of the names that users may expect for `restrictions`.
  private static let synonyms = [
    "allowlist", "allow-list", "whitelist", "white-list", "denylist", "deny-list", "blacklist",
    "blocklist", "source-range", "basic-auth",
  ]
  /// The number of annotations whose spelling is checked, which limits the cost.
  private static let spellingChecksMax = 200

  /// Finds the empty restrictions among the Ingress's own annotations, without those of its class.
  mutating func checkEmptyRestrictions(in own: [String: String]) {
    let prefix = AnnotationReader.prefix
    func isEmpty(_ name: String) -> Bool? {
      own[prefix + name]?.split(byte: ",").allSatisfy { $0.trimmed.isEmpty }
    }
    let allowLists = [Self.allowList, Self.whiteList]
    // The two names are synonyms, and a chart may write both.
    let hasAllowList = allowLists.contains { isEmpty($0) == false }
    for name in Self.restrictions where isEmpty(name) == true {
      if !hasAllowList || !allowLists.contains(name) { emptyRestrictions.append(prefix + name) }
      // Otherwise it would also be reported as a value that ingress-nginx rejects.
      reader.annotations[prefix + name] = nil
    }
  }

  /// Returns the keys that resemble the key of a restriction that the Ingress does not have.
  func misspelledRestrictions(among keys: [String]) -> [String] {
    keys.prefix(Self.spellingChecksMax).filter { key in
      let text = key.lowercased().replacing(bytes: "_", with: "-")
      let (domain, name) = text.split(atFirst: "/") ?? ("", text[...])
      guard domain.isEmpty || domain.contains(bytes: "nginx") || domain.contains(bytes: "ingress")
      else { return false }
      guard let intended = SpellingSuggester.nearest(to: String(name), among: Self.restrictions)
      else {
        return text.hasPrefix(bytes: AnnotationReader.prefix) && !name.hasPrefix(bytes: "limit-")
          && Self.synonyms.contains(where: name.contains(bytes:))
      }
      // An Ingress can repeat a restriction for another controller.
      return intended != name || reader[intended] == nil
    }
  }
}

import Base

/// Converts names in a Compose file to valid Kubernetes names.
public enum KubernetesNames {
  /// Returns a DNS label (RFC 1035): `My_db` becomes `my-db`.
  public static func dnsLabel(_ name: String) -> String {
    var label = String(name.lowercased().map { isAlphanumeric($0) ? $0 : "-" }.drop { $0 == "-" })
    while label.last == "-" { label.removeLast() }
    if label.first?.isLetter != true {
      label = "x-" + (label.isEmpty ? shortChecksum(name) : label)
    }
    return label.count <= 63 ? label : "\(label.prefix(54))-\(shortChecksum(name))"
  }

  /// Returns the name of the Service that the cluster DNS resolves a host name to, or nil if no
  /// Service can have that name.
  static func serviceName(forHost name: String) -> String? {
    let plain = name.lowercased().replacing(bytes: "_", with: "-")
    if dnsLabel(name) == plain { return plain }
    let encoded = "x-" + plain.replacing(bytes: ".", with: "--")
    return dnsLabel(encoded) == encoded && plain.first != "-" ? encoded : nil
  }

  /// Returns a checksum of up to eight hexadecimal digits.
  public static func shortChecksum(_ text: String) -> String {
    String(CRC32C.checksum(Bytes(text)), radix: 16)
  }

  static func isAnnotationKey(_ key: String) -> Bool {
    let parts = key.split(byte: "/", maxSplits: 1, omittingEmptySubsequences: false)
    return parts.allSatisfy { part in
      guard let first = part.first, let last = part.last, part.count <= 63 else { return false }
      return isAlphanumeric(first) && isAlphanumeric(last)
        && part.allSatisfy { isAlphanumeric($0) || "-_.".contains($0) }
    }
  }

  private static func isAlphanumeric(_ character: Character) -> Bool {
    character.isASCII && (character.isLetter || character.isNumber)
  }
}

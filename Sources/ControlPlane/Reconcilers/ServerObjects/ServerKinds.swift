import Objects

/// Kinds that only the objects of this folder need.
extension Kind {
  static let apiService = kept(name: "apiservices")
  static let flowSchema = kept(name: "flowschemas")
  static let ipAddress = kept(name: "ipaddresses")
  static let priorityLevel = kept(name: "prioritylevelconfigurations")

  private static func kept(name: String) -> Kind {
    guard let kind = kept(plural: name) else { preconditionFailure("no \(name) are kept") }
    return kind
  }
}

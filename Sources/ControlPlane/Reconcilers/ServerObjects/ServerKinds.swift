import Objects

/// The kinds that only the reconcilers of the API server's own objects need.
extension Kind {
  static let apiService = builtIn(name: "apiservices")
  static let flowSchema = builtIn(name: "flowschemas")
  static let ipAddress = builtIn(name: "ipaddresses")
  static let priorityLevel = builtIn(name: "prioritylevelconfigurations")

  private static func builtIn(name: String) -> Kind {
    guard let kind = storedKind(plural: name) else {
      preconditionFailure("\(name) is not a stored kind")
    }
    return kind
  }
}

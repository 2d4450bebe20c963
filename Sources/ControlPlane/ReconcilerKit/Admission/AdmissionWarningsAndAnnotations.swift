/// The warnings and audit annotations from admission, whether it allows or denies the request.
public struct AdmissionWarningsAndAnnotations: Hashable, Sendable {
  /// Each is sent to the client in a `Warning` header.
  public var warnings: [String] = []
  public var auditAnnotations: [String: String] = [:]

  public init() {}

  public mutating func add(_ other: AdmissionWarningsAndAnnotations) {
    warnings += other.warnings
    auditAnnotations.merge(other.auditAnnotations) { first, _ in first }
  }
}

/// What admission tells beside its decision, be that yes or no.
public struct AdmissionNotes: Hashable, Sendable {
  /// The client gets each of these in a `Warning` field.
  public var warnings: [String] = []
  /// The audit log gets these, by their keys.
  public var auditAnnotations: [String: String] = [:]

  public init() {}

  public mutating func add(_ other: AdmissionNotes) {
    warnings += other.warnings
    auditAnnotations.merge(other.auditAnnotations) { first, _ in first }
  }
}

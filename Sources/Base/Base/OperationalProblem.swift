/// A failure of a running component that an administrator must fix.
public struct OperationalProblem: Hashable, Sendable {
  public let kind: Kind
  /// The affected host, or an object as `KIND/NAMESPACE/NAME`. It is "" for the component itself.
  public let subject: String
  public let message: String
  public let fix: String

  /// The category of a problem. The raw values are exchanged between hosts of different releases.
  public enum Kind: String, CaseIterable, Sendable {
    case podNetwork, peerNetwork, peerIngress, clusterDNS, service, ingress
    case servedCertificateInvalid, servedCertificateExpiring, certificateOrder, notification
    case ingressBackend, volumeFull, other
  }

  public init(_ kind: Kind, subject: String = "", _ message: String, fix: String) {
    (self.kind, self.subject, self.message, self.fix) = (kind, subject, message, fix)
  }

  /// Returns the subject for an object. `kind` is in lowercase.
  public static func objectSubject(_ kind: String, namespace: String, name: String) -> String {
    "\(kind)/\(namespace)/\(name)"
  }
}

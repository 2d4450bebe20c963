import Base
import Cryptography
import NetworkModel

/// Finds the problems of the certificates that a node serves.
struct ServedCertificateChecker {
  private var validities: [IngressRecord.Certificate: ClosedRange<WallTime>?] = [:]

  private static let warningMillisecondsMax: Int64 = 14 * 86_400_000

  /// Returns the certificate problems. A certificate is reported as expiring in the last sixth of
  /// its lifetime, but at most two weeks before it expires; ACME would have renewed it by then.
  /// `faults` has the reasons why certificates were not loaded.
  mutating func problems(
    of records: [String: IngressRecord], faults: [String: [IngressProblem]], at now: WallTime
  ) -> [OperationalProblem] {
    let known = exchange(&validities, with: [:])
    var found: [(time: WallTime, problem: OperationalProblem)] = []
    for (name, record) in records.sorted(by: { $0.key < $1.key }) {
      let (kind, namespace, object) = IngressRecord.owner(ofName: name)
      func addProblem(_ problem: OperationalProblem.Kind, at time: WallTime, _ state: String) {
        let problem = OperationalProblem(
          problem,
          subject: OperationalProblem.objectSubject(kind, namespace: namespace, name: object),
          "a TLS certificate of \(kind)/\(object) in namespace \(namespace) \(state)",
          fix: "replace the certificate in its Secret; with ACME, see the Events of that object")
        found.append((time, problem))
      }
      if let fault = faults[name]?.first(where: { $0.reason == .badCertificate }) {
        addProblem(.servedCertificateInvalid, at: now, "cannot be used: \(fault.message)")
      }
      for certificate in record.certificates where certificate.key != nil {
        let validity = known[certificate] ?? Self.validityPeriod(of: certificate)
        validities[certificate] = validity
        guard let (start, end) = validity.map({ ($0.lowerBound, $0.upperBound) }) else { continue }
        let warningPeriod = min(
          (end.milliseconds - start.milliseconds) / 6, Self.warningMillisecondsMax)
        if end <= now {
          addProblem(.servedCertificateInvalid, at: end, "expired at \(end.rfc3339)")
        } else if start.milliseconds - now.milliseconds > 60_000 {
          addProblem(.servedCertificateInvalid, at: now, "is not valid until \(start.rfc3339)")
        } else if end.milliseconds - now.milliseconds < warningPeriod {
          addProblem(.servedCertificateExpiring, at: end, "expires at \(end.rfc3339)")
        }
      }
    }
    return found.sorted { $0.time < $1.time }.map(\.problem)
  }

  private static func validityPeriod(of certificate: IngressRecord.Certificate) -> ClosedRange<
    WallTime
  >? {
    guard let leaf = Base64.decode(certificate.chain).flatMap({ try? Certificate(pem: $0) }),
      leaf.notBefore <= leaf.notAfter
    else { return nil }
    return leaf.notBefore...leaf.notAfter
  }
}

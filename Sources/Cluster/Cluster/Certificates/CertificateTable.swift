import Schemas
import Base
import ClusterCore
import CommandKit
import Cryptography

/// The table of `keelson certs`: the expiry time and next scheduled action of each certificate.
struct CertificateTable {
  private var rows = [["NAME", "DOOR", "ENDS", "LEFT", "NEXT"]]
  /// Whether every required certificate exists, is currently valid and is not overdue for renewal.
  private(set) var isHealthy = true
  private let now: WallTime

  init(_ plan: ClusterPlan, directory: ClusterDirectory, now: WallTime) throws {
    self.now = now
    let files = PKIDirectory(cluster: directory)
    // A corrupt service account key prevents the next start, so it is also an error here.
    _ = try files.readKey(LeafCertificateSpec.serviceAccountKey)
    let leaves = try LeafCertificateSpec.all(of: plan, in: directory).sorted { $0.name < $1.name }
    for domain in plan.domains {
      if !plan.hasCAKeys {
        for authority in try files.readCertificates(domain.caName) {
          let next = "managed by the control plane hosts"
          rows.append(row(domain.caName, domain, authority.lifetime, next: next))
        }
      } else if let authorities = try TrustDomainCAs(reading: domain, from: files) {
        addCARows(authorities.rotationState, of: domain, under: plan.certificateValidity)
      } else {
        addCertificateRow(domain.caName, domain, nil, next: "")
      }
      for leaf in leaves where leaf.domain == domain {
        let lifetime = try files.readLeafCertificate(leaf.name)?.lifetime
        let isOverdue = lifetime?.isRenewalOverdue(at: now) == true
        isHealthy = isHealthy && !isOverdue
        let next = lifetime.map { "renews " + dueText($0.renewalTime) } ?? ""
        addCertificateRow(
          leaf.name, domain, lifetime, next: isOverdue ? "overdue: run keelson certs renew" : next)
      }
    }
  }

  var text: String { TextTable.kubectl.text(rows) }

  private mutating func addCARows(
    _ rotation: CARotationState, of domain: TrustDomain, under settings: CertificateValidity
  ) {
    var withoutPredecessors = rotation
    withoutPredecessors.predecessors = []
    let due = dueText(withoutPredecessors.nextStep(under: settings).due)
    if let successor = rotation.successor {
      addCertificateRow(domain.caName, domain, rotation.signer, next: "stops signing " + due)
      addCertificateRow(domain.caName + " (new)", domain, successor, next: "starts signing " + due)
    } else {
      addCertificateRow(domain.caName, domain, rotation.signer, next: "rotation starts " + due)
    }
    for old in rotation.predecessors {
      rows.append(row(domain.caName + " (old)", domain, old, next: "removed " + dueText(old.end)))
    }
  }

  private mutating func addCertificateRow(
    _ name: String, _ domain: TrustDomain, _ lifetime: CertificateLifetime?, next: String
  ) {
    isHealthy = isHealthy && lifetime.map { $0.end > now && !$0.startsInFuture(at: now) } == true
    let missing = [name, domain.title, "-", "missing or damaged", "-"]
    rows.append(lifetime.map { row(name, domain, $0, next: next) } ?? missing)
  }

  private func row(
    _ name: String, _ domain: TrustDomain, _ lifetime: CertificateLifetime, next: String
  )
    -> [String]
  {
    let left =
      lifetime.startsInFuture(at: now) ? "not begun" : remainingTime(until: lifetime.end) ?? "ended"
    return [name, domain.title, lifetime.end.rfc3339, left, next]
  }

  private func dueText(_ time: WallTime) -> String {
    remainingTime(until: time).map { "in " + $0 } ?? "at the next keelson up or certs renew"
  }

  private func remainingTime(until time: WallTime) -> String? {
    time > now ? AgeFormatter.text(seconds: (time.milliseconds - now.milliseconds) / 1000) : nil
  }
}

import Schemas
import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// The table of `keelson certs`: the expiry time and next scheduled action of each certificate.
struct CertificateTable {
  private var rows = [["NAME", "DOOR", "ENDS", "LEFT", "NEXT"]]
  /// Whether every required certificate exists, is currently valid and is not overdue for renewal.
  private(set) var isHealthy = true
  private let now = Machine.wallTime()

  var text: String { TextTable.kubectl.text(rows) }

  init(_ plan: ClusterPlan, directory: ClusterDirectory) throws {
    let files = PKIDirectory(cluster: directory)
    // A corrupt service account key prevents the next start, so it is also an error here.
    _ = try files.readKey(LeafCertificateSpec.serviceAccountKey)
    let leaves = try LeafCertificateSpec.all(of: plan, in: directory).sorted { $0.name < $1.name }
    for domain in plan.domains {
      if !plan.hasCAKeys {
        for ca in try files.readCertificates(domain.caName) {
          rows.append(row(domain.caName, domain, ca.lifetime, "managed by the control plane hosts"))
        }
      } else if let rotation = try TrustDomainCAs(reading: domain, from: files)?.rotationState {
        let (name, due) = (domain.caName, rotation.nextSwitch(under: plan.certificateValidity).due)
        let next = rotation.successor == nil ? "rotation starts" : "stops signing"
        require(name, domain, rotation.signer, dueText(next, due))
        if let new = rotation.successor {
          require(name + " (new)", domain, new, dueText("starts signing", due))
        }
        rows += rotation.predecessors.map {
          row(name + " (old)", domain, $0, dueText("removed", $0.end))
        }
      } else {
        require(domain.caName, domain, nil, "")
      }
      for leaf in leaves where leaf.domain == domain {
        let lifetime = try files.readLeafCertificate(leaf.name)?.lifetime
        let isOverdue = lifetime?.isRenewalOverdue(at: now) == true
        isHealthy = isHealthy && !isOverdue
        let next = lifetime.map { dueText("renews", $0.renewalTime) } ?? ""
        require(leaf.name, domain, lifetime, isOverdue ? "overdue: run keelson certs renew" : next)
      }
    }
  }

  /// Adds the row of a certificate that must exist and be valid.
  private mutating func require(
    _ name: String, _ domain: TrustDomain, _ lifetime: CertificateLifetime?, _ next: String
  ) {
    isHealthy = isHealthy && lifetime.map { $0.end > now && !$0.startsInFuture(at: now) } == true
    rows.append(row(name, domain, lifetime, next))
  }

  private func row(
    _ name: String, _ domain: TrustDomain, _ lifetime: CertificateLifetime?, _ next: String
  ) -> [String] {
    guard let lifetime else { return [name, domain.title, "-", "missing or damaged", "-"] }
    let left = lifetime.startsInFuture(at: now) ? "not begun" : time(until: lifetime.end) ?? "ended"
    return [name, domain.title, lifetime.end.rfc3339, left, next]
  }

  private func dueText(_ action: String, _ due: WallTime) -> String {
    action + (time(until: due).map { " in " + $0 } ?? " at the next keelson up or certs renew")
  }

  private func time(until end: WallTime) -> String? {
    end > now ? AgeFormatter.text(seconds: (end.milliseconds - now.milliseconds) / 1000) : nil
  }
}

import Schemas
import Base
import ClusterCore
import CommandKit
import Cryptography

/// The table of `keelson certs`: the expiry time and next scheduled action of each certificate.
struct CertificateTable {
  private var rows = [["NAME", "DOOR", "ENDS", "LEFT", "NEXT"]]
  /// Every certificate that the cluster needs is there, holds now, and is not overdue.
  private(set) var isSound = true
  private let now: WallTime

  init(_ plan: ClusterPlan, folder: ClusterDirectory, now: WallTime) throws {
    self.now = now
    let files = PKIDirectory(cluster: folder)
    // A damaged key of tokens stops the next start, so it is an error here too.
    _ = try files.key(PKIDirectory.serviceAccounts)
    let leaves = Leaf.all(of: plan, in: folder).sorted { $0.name < $1.name }
    for domain in plan.domains {
      if !plan.hasAuthorityKeys {
        for authority in try files.certificates(domain.authority) {
          rows.append(
            row(
              domain.authority, domain, authority.lifetime,
              next: "managed by the control plane hosts"))
        }
      } else if let authorities = try TrustDomainAuthorities(reading: domain, from: files) {
        add(authorities.succession, of: domain, under: plan.certificateTerms)
      } else {
        add(domain.authority, domain, nil, next: "")
      }
      for leaf in leaves where leaf.domain == domain {
        let life = try files.leaf(leaf.name)?.lifetime
        let isOverdue = life?.isOverdue(at: now) == true
        isSound = isSound && !isOverdue
        let next = life.map { "renews " + when($0.renewal) } ?? ""
        add(leaf.name, domain, life, next: isOverdue ? "overdue: run keelson certs renew" : next)
      }
    }
  }

  var text: String { TextTable.kubectl.text(rows) }

  private mutating func add(
    _ succession: Succession, of domain: TrustDomain, under terms: CertificateTerms
  ) {
    var own = succession
    own.predecessors = []
    let due = when(own.next(under: terms).due)
    if let successor = succession.successor {
      add(domain.authority, domain, succession.signer, next: "stops signing " + due)
      add(domain.authority + " (new)", domain, successor, next: "starts signing " + due)
    } else {
      add(domain.authority, domain, succession.signer, next: "rotation starts " + due)
    }
    for old in succession.predecessors {
      rows.append(row(domain.authority + " (old)", domain, old, next: "removed " + when(old.end)))
    }
  }

  private mutating func add(_ name: String, _ domain: TrustDomain, _ life: Lifetime?, next: String)
  {
    isSound = isSound && life.map { $0.end > now && !$0.isAhead(of: now) } == true
    rows.append(
      life.map { row(name, domain, $0, next: next) } ?? [
        name, domain.title, "-", "missing or damaged", "-",
      ])
  }

  private func row(_ name: String, _ domain: TrustDomain, _ life: Lifetime, next: String)
    -> [String]
  {
    let left = life.isAhead(of: now) ? "not begun" : left(until: life.end) ?? "ended"
    return [name, domain.title, life.end.rfc3339, left, next]
  }

  private func when(_ time: WallTime) -> String {
    left(until: time).map { "in " + $0 } ?? "at the next keelson up or certs renew"
  }

  private func left(until time: WallTime) -> String? {
    time > now ? Age.text(seconds: (time.milliseconds - now.milliseconds) / 1000) : nil
  }
}

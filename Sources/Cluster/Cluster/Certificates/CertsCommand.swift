import Base
import ClusterCore
public import CommandKit
import Linux

extension Command {
  public static let certs = Command(
    CommandTable(
      program: "keelson certs",
      summary: "Show certificate expiry, and renew or issue certificates.",
      rows: [certsList, certsRenew, certsRotate, certsReplace, certsIssue], defaultVerb: "list"),
    name: "certs")

  private static let certsList = Command(
    "list", aliases: ["check-expiration"],
    summary: "List certificates; exit 1 if any is invalid or overdue for renewal.",
    flags: { .ofCluster("keelson certs list") },
    run: { flags, arguments in
      runOnCluster(flags, arguments) { _, plan, folder, _ in
        let table = try folder.withFilesLocked {
          try CertificateTable(plan, folder: folder, now: Machine.wallTime())
        }
        say(table.text, terminator: "")
        return table.isSound ? 0 : 1
      }
    })

  private static let certsRenew = Command(
    "renew", summary: "Renew all certificates and their keys now, except the CAs.",
    flags: { .ofCluster("keelson certs renew") },
    run: { flags, arguments in
      runOnCluster(flags, arguments) { _, plan, folder, loop in
        try checkOwner(of: folder)
        let outcome = try await HostUpkeep(plan: plan, folder: folder, loop: loop).run(
          renewsAll: true)
        tell(outcome)
        say("Issued \(outcome.made) certificates. The previous certificates are not revoked.")
        return 0
      }
    })

  private static let certsRotate = Command(
    "rotate-ca",
    summary: "Rotate the CAs in three steps; each run performs the next step.",
    operands: .words(TrustDomain.allCases.map(\.authority)),
    flags: {
      var flags = FlagSet.ofCluster(
        "keelson certs rotate-ca",
        operands: "[\(TrustDomain.allCases.map(\.authority).joined(separator: "|"))]...")
      flags.declare(
        "force", .boolean,
        help: "continue even if hosts have not applied the previous step and lose access")
      return flags
    },
    run: { flags, arguments in
      runOnCluster(flags, arguments) { values, plan, folder, loop in
        let named = try values.operands.map { try domain(ofAuthority: $0, in: plan) }
        try checkOwner(of: folder)
        let outcome = try await HostUpkeep(plan: plan, folder: folder, loop: loop)
          .rotate(Set(named.isEmpty ? plan.domains : named), isForced: values.boolean("force"))
        tell(outcome)
        let steps = outcome.steps.filter { $0.domain == plan.domain(for: .api) }.map(\.step)
        if steps.contains(.introduce) {
          say("Update every copy of the kubeconfig, then run this command again.")
        } else if steps.contains(.promote) {
          say("Update every copy of the kubeconfig, and reissue user certificates.")
          say("Then run this command again to reject all certificates signed by the old CA.")
        }
        return 0
      }
    })

  private static let certsReplace = Command(
    "replace-ca", summary: "Replace the CAs that have expired or are not valid yet.",
    flags: { .ofCluster("keelson certs replace-ca") },
    run: { flags, arguments in
      runOnCluster(flags, arguments) { _, plan, folder, loop in
        try checkOwner(of: folder)
        let outcome = try await HostUpkeep(plan: plan, folder: folder, loop: loop)
          .replaceInvalidAuthorities()
        let replaced = outcome.steps.filter { $0.step == .promote }.map(\.domain.authority)
        guard !replaced.isEmpty else {
          say("All CAs are valid, so none was replaced. See 'keelson certs rotate-ca'.")
          return 0
        }
        // A host agent uploads newer CAs only when it connects or when the store changes.
        _ = try Reconnection(directory: folder, loop: loop).restartHostAgent()
        say("Replaced \(replaced.commaSeparated). Update every copy of the kubeconfig.")
        say(
          plan.membership == nil
            ? "Run 'keelson up' to start the cluster."
            : "Copy \(folder.authoritiesFile) to all other hosts, then run 'keelson up' on each host."
        )
        return 0
      }
    })

  private static func checkOwner(of folder: ClusterDirectory) throws {
    let owner = try Files.status(folder.clusterFile).owner
    guard owner == Machine.userID else {
      throw CommandError(
        "the cluster in \(folder.path) is owned by the user with UID \(owner), "
          + "who would not be able to read the files that this command creates",
        advice: "run this command as that user")
    }
  }

  private static func tell(_ outcome: CertificateUpkeep.Outcome) {
    for (domain, step) in outcome.steps { say("\(domain.authority): \(step.result)") }
  }

  private static func domain(ofAuthority name: String, in plan: ClusterPlan) throws(BadFlag)
    -> TrustDomain
  {
    guard let domain = TrustDomain(rawValue: name), plan.domains.contains(domain) else {
      let names = plan.domains.map(\.authority).joined(separator: ", ")
      throw BadFlag("unknown CA \"\(name)\": expected \(names)")
    }
    return domain
  }
}

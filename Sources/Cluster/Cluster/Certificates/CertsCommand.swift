import Base
import ClusterCore
public import CommandKit
import EventLoop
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
    summary: "List certificates; exit 1 if any is invalid or overdue for renewal."
  ) {
    .forClusterCommand("keelson certs list")
  } runOnCluster: { _, plan, directory, _ in
    let table = try directory.withFilesLocked { try CertificateTable(plan, directory: directory) }
    printOutput(table.text, terminator: "")
    return table.isHealthy ? 0 : 1
  }

  private static let certsRenew = Command(
    "renew", summary: "Renew all certificates and their keys now, except the CAs."
  ) {
    .forClusterCommand("keelson certs renew")
  } runOnCluster: { _, plan, directory, loop in
    let renew: HostStep = [.file(.readAll), HostCertificates(plan).renew(all: true)]
    let outcome = try await change(directory, with: renew, loop: loop)
    printRotationSteps(outcome)
    printOutput(
      "Issued \(outcome.issuedCount) certificates. The previous certificates are not revoked.")
    return 0
  }

  private static let certsRotate = Command(
    "rotate-ca",
    summary: "Rotate the CAs in three steps; each run performs the next step.",
    operands: .words(TrustDomain.allCases.map(\.caName))
  ) {
    var flags = FlagSet.forClusterCommand(
      "keelson certs rotate-ca",
      operands: "[\(TrustDomain.allCases.map(\.caName).joined(separator: "|"))]...")
    flags.declare(
      "force", .boolean,
      help: "continue even if hosts have not applied the previous step and lose access")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let named = try values.operands.map { name in
      if let domain = plan.domains.first(where: { $0.caName == name }) { return domain }
      let names = plan.domains.map(\.caName).joined(separator: ", ")
      throw InvalidFlagError("unknown CA \"\(name)\": expected \(names)")
    }
    let rotate = HostCertificates(plan).rotate(
      Set(named.isEmpty ? plan.domains : named), isForced: values.boolean("force"))
    let outcome = try await change(directory, with: rotate, loop: loop)
    printRotationSteps(outcome)
    let steps = outcome.steps.filter { $0.domain == plan.effectiveDomain(for: .api) }.map(\.step)
    if steps.contains(.introduce) {
      printOutput("Update every copy of the kubeconfig, then run this command again.")
    } else if steps.contains(.promote) {
      printOutput("Update every copy of the kubeconfig, and reissue user certificates.")
      printOutput("Then run this command again to reject all certificates signed by the old CA.")
    }
    return 0
  }

  private static let certsReplace = Command(
    "replace-ca", summary: "Replace the CAs that have expired or are not valid yet."
  ) {
    .forClusterCommand("keelson certs replace-ca")
  } runOnCluster: { _, plan, directory, loop in
    let outcome = try await change(
      directory, with: HostCertificates(plan).replaceInvalidCAs, loop: loop)
    let replaced = outcome.steps.filter { $0.step == .promote }.map(\.domain.caName)
    guard !replaced.isEmpty else {
      printOutput("All CAs are valid, so none was replaced. See 'keelson certs rotate-ca'.")
      return 0
    }
    printOutput("Replaced \(replaced.commaSeparated). Update every copy of the kubeconfig.")
    printOutput(
      plan.membership == nil
        ? "Run 'keelson up' to start the cluster."
        : "Copy \(directory.sharedCAsFile) to all other hosts, then run 'keelson up' on each host."
    )
    return 0
  }

  private static func change(_ directory: ClusterDirectory, with step: HostStep, loop: EventLoop)
    async throws -> CertificateOutcome
  {
    let owner = try Files.status(directory.clusterFile).owner
    guard owner == Machine.userID else {
      throw CommandError(
        "the cluster in \(directory.path) is owned by the user with UID \(owner), "
          + "who would not be able to read the files that this command creates",
        advice: "run this command as that user")
    }
    return try await directory.run(step, loop: loop).certificates.outcome
  }

  private static func printRotationSteps(_ outcome: CertificateOutcome) {
    for (domain, step) in outcome.steps {
      printOutput("\(domain.caName): \(step.resultDescription)")
    }
  }
}

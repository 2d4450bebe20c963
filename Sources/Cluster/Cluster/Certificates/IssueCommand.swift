import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import JSON
import KeelsonReconcilerCore
import Linux
import Objects
import StoreClient

extension Command {
  static let certsIssue = Command(
    "issue", summary: "Issue a store client certificate for a custom reconciler (controller)."
  ) {
    var flags = FlagSet.forClusterCommand("keelson certs issue", operands: "NAME")
    flags.declare(
      "desired", .text,
      help: "key prefix in the store (etcd) where the reconciler reads the desired state; "
        + "the certificate grants read-only access")
    flags.declare(
      "actual", .text,
      help: "key prefix in the store (etcd) where the reconciler writes the actual state; "
        + "the certificate grants read and write access")
    flags.declare("out", .text, help: "directory for the certificate files (default ./NAME)")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    try await ReconcilerCertificate(values, plan: plan, cluster: directory).issue(loop: loop)
    return 0
  }
}

/// Issues a client certificate for one reconciler, and creates its access role in the store.
private struct ReconcilerCertificate {
  let plan: ClusterPlan
  let cluster: ClusterDirectory
  /// The name of the role, and the certificate's CN and O. Its prefix keeps it distinct from the
  /// built-in roles and users.
  let role: String
  let keys: ReconcilerPrefixes
  let directory: String

  private static let files = (
    authority: "ca.crt", certificate: "reconciler.crt", key: "reconciler.key"
  )

  init(_ values: FlagValues, plan: ClusterPlan, cluster: ClusterDirectory) throws {
    let allowed = "abcdefghijklmnopqrstuvwxyz0123456789-".utf8
    guard values.operands.count == 1, let name = values.operands.first,
      (1...50).contains(name.utf8.count), name.utf8.allSatisfy(allowed.contains)
    else {
      throw InvalidFlagError(
        "expected one name for the reconciler (the controller that will use the certificate); "
          + "use at most 50 lowercase letters, digits and hyphens")
    }
    let (desired, actual) = (values.text("desired"), values.text("actual"))
    do { keys = try ReconcilerPrefixes(desired: desired, actual: actual) } catch {
      throw InvalidFlagError(error.description)
    }
    if [desired, actual].contains(where: { Array($0.utf8).contains("{cn}".utf8) }) {
      throw InvalidFlagError(
        "the key prefixes in --desired and --actual cannot contain the reserved string {cn}; "
          + "choose a prefix without it")
    }
    (self.plan, self.cluster, role) = (plan, cluster, "reconciler:" + name)
    directory = try resolvedDirectory(values.nonEmptyText("out") ?? name)
    // The client.json of a cluster's directory must not be replaced.
    if Files.exists(directory + "/client.json"), !Files.exists("\(directory)/\(Self.files.key)") {
      throw InvalidFlagError(
        "refusing to overwrite \(directory)/client.json, which belongs to another client; "
          + "use --out to choose another directory")
    }
  }

  func issue(loop: EventLoop) async throws {
    let domain = plan.effectiveDomain(for: .storeClients)
    // The lock also prevents concurrent runs of this command from overwriting each other's role.
    let lock = try Files.acquireLock(cluster.pkiLock)
    guard Files.exists(cluster.privateKeyFile(domain.caName)),
      let authorities = try TrustDomainCAs(reading: domain, from: PKIDirectory(cluster: cluster))
    else {
      throw CommandError(
        "cannot issue the certificate: this host does not have the CA's private key",
        advice: "run this command on a control plane host")
    }
    let leaf = LeafCertificateSpec.reconcilerSpec(role: role, in: plan)
    let pair = try authorities.signer.issue(
      leaf.profile(at: Machine.wallTime(), validity: plan.certificateValidity.leafValidity))
    let client = try StoreClientFactory(plan: plan, directory: cluster, loop: loop).client()
    try await addRole(client)
    await client.close()
    try writeClientFiles(pair)
    try lock.unlock()
    printOutput(
      "Issued a certificate for the role \(role), valid until \(pair.certificate.notAfter.rfc3339)."
    )
    printOutput("To use the certificate, run the reconciler with KEELSON_DIR set to \(directory).")
  }

  private func addRole(_ client: StoreClient) async throws {
    let document = try await client.certificateRoles().document
    guard !document.isEmpty, let roles = try JSONValue(parsing: document)["roles"]?.array else {
      throw CommandError(
        "refusing to issue a certificate that would have full access to the store: "
          + "no access rules (certificate roles) are configured",
        advice: "run 'keelson store certificate-roles apply \(cluster.rolesFile)'")
    }
    let permissions = [
      (keys.desired, "read"), (keys.actual, "readwrite"), (keys.state, "readwrite"),
    ]
    let desiredRole: JSONValue = [
      "name": .string(role),
      "permissions": .array(
        permissions.map { ["key": .string($0.text), "prefix": true, "access": .string($1)] }),
    ]
    if let existing = roles.first(where: { $0["name"]?.string == role }) {
      guard existing != desiredRole else { return }
      // Replacing the role would change the access of certificates that are in use.
      throw CommandError(
        "the certificate role \(role) (the access rules for this reconciler) "
          + "already exists with different permissions",
        advice:
          "choose another reconciler name, or remove the role first (see 'keelson help roles')")
    }
    for other in roles {
      guard let name = other["name"]?.string, name.hasPrefix(bytes: "reconciler:") else { continue }
      let written = (other["permissions"]?.array ?? []).filter { $0["access"] != "read" }
      // Equal prefixes are allowed, because each replica of a reconciler may have its own
      // certificate.
      for prefix in written.compactMap({ $0["key"]?.string }).map({ Bytes($0) })
      where prefix != keys.actual
        && (prefix.hasPrefix(keys.actual) || keys.actual.hasPrefix(prefix))
      {
        throw CommandError(
          "--actual \(keys.actual.text) overlaps the key prefix \(prefix.text), which another "
            + "reconciler (\(name)) writes to; the two would delete each other's keys",
          advice: "choose another prefix, or first revoke the other reconciler's access "
            + "(see 'keelson help roles')")
      }
    }
    let updated: JSONValue = ["roles": .array(roles + [desiredRole])]
    _ = try await client.applyCertificateRoles(document: Bytes(updated.text(.indented) + "\n"))
  }

  private func writeClientFiles(_ pair: CertifiedKey) throws {
    let clientFile: JSONValue = [
      "endpoints": .strings(plan.advertisedEndpoints), "cacert": .string(Self.files.authority),
      "cert": .string(Self.files.certificate), "key": .string(Self.files.key),
    ]
    let contents = [
      (Self.files.key, try pair.key.pem()), (Self.files.certificate, try pair.certificate.pem()),
      (Self.files.authority, try Files.read(plan.caBundlePath(.storeClients, in: cluster))),
      ("client.json", Bytes(clientFile.text(.indented) + "\n")),
    ]
    try CommandError.withContext("cannot write to \(directory)", advice: "choose another --out") {
      try Files.makeDirectories(directory)
      for (name, bytes) in contents { try Files.replace("\(directory)/\(name)", with: bytes) }
    }
  }
}

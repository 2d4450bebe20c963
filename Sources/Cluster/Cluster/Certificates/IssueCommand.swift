import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import KeelsonReconcilerCore
import Linux
import Objects
import StoreCommands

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
    let (name, keys) = try reconciler(describedBy: values)
    let output = try ReconcilerDirectory(values.nonEmptyText("out") ?? name)
    // The lock also prevents concurrent runs of this command from overwriting each other's role.
    let lock = try Files.acquireLock(directory.pkiLock)
    let domain = plan.effectiveDomain(for: .storeClients)
    guard Files.exists(directory.privateKeyFile(domain.caName)),
      let authorities = try TrustDomainCAs(reading: domain, from: PKIDirectory(cluster: directory))
    else {
      throw CommandError(
        "cannot issue the certificate: this host does not have the CA's private key",
        advice: "run this command on a control plane host")
    }
    try await requireNoOverlap(
      of: keys, StoreClientFactory(plan: plan, directory: directory, loop: loop))
    let role = DefaultCertificateRoles.reconcilerPrefix + name
    let pair = try authorities.signer.issue(
      LeafCertificateSpec.storeClientSpec(role, role: role)
        .profile(at: Machine.wallTime(), validity: plan.certificateValidity.leafValidity))
    let addRole = DefaultCertificateRoles.add(
      role, desired: keys.desired, actual: keys.actual, state: keys.state)
    try await directory.run(.withStore(of: plan, addRole), loop: loop)
    let trusted = try Files.read(directory.certificateFile(domain.caName))
    try output.write(pair, trusted: trusted, endpoints: plan.advertisedEndpoints)
    try lock.unlock()
    let expiry = pair.certificate.notAfter.rfc3339
    printOutput("Issued a certificate for the role \(role), valid until \(expiry).")
    printOutput(
      "To use the certificate, run the reconciler with KEELSON_DIR set to \(output.path).")
    return 0
  }

  /// A reconciler with its own certificate cannot read the state of the others.
  private static func requireNoOverlap(of keys: ReconcilerPrefixes, _ access: StoreClientFactory)
    async throws
  {
    let others = try await access.withStore { try await $0.client.reconcilers() }.map {
      Bytes($0.name)
    }
    let actual = keys.actual
    guard
      let other = others.first(where: {
        $0 != actual && ($0.hasPrefix(actual) || actual.hasPrefix($0))
      })
    else { return }
    throw CommandError(
      "--actual \(actual.text) overlaps the key prefix \(other.text), which another reconciler writes to",
      advice: "choose another prefix; 'keelson store reconcilers' lists those in use")
  }

  private static func reconciler(describedBy values: FlagValues) throws -> (
    String, ReconcilerPrefixes
  ) {
    let allowed = "abcdefghijklmnopqrstuvwxyz0123456789-".utf8
    guard values.operands.count == 1, let name = values.operands.first,
      (1...50).contains(name.utf8.count), name.utf8.allSatisfy(allowed.contains)
    else {
      throw InvalidFlagError(
        "expected one name for the reconciler (the controller that will use the certificate); "
          + "use at most 50 lowercase letters, digits and hyphens")
    }
    let (desired, actual) = (values.text("desired"), values.text("actual"))
    let keys: ReconcilerPrefixes
    do { keys = try ReconcilerPrefixes(desired: desired, actual: actual) } catch {
      throw InvalidFlagError(error.description)
    }
    if [desired, actual].contains(where: { Array($0.utf8).contains("{cn}".utf8) }) {
      throw InvalidFlagError(
        "the key prefixes in --desired and --actual cannot contain the reserved string {cn}; "
          + "choose a prefix without it")
    }
    return (name, keys)
  }
}

/// The directory with the files by which a custom reconciler connects to the store.
private struct ReconcilerDirectory {
  let path: String

  init(_ name: String) throws {
    path = try resolvedDirectory(name)
    // The client.json of a cluster's directory must not be replaced.
    if Files.exists(path + "/client.json"), !Files.exists(path + "/reconciler.key") {
      throw InvalidFlagError(
        "refusing to overwrite \(path)/client.json, which belongs to another client; "
          + "use --out to choose another directory")
    }
  }

  func write(_ pair: CertifiedKey, trusted: Bytes, endpoints: [String]) throws {
    let client: JSONValue = [
      "endpoints": .strings(endpoints), "cacert": "ca.crt", "cert": "reconciler.crt",
      "key": "reconciler.key",
    ]
    let files = [
      ("reconciler.key", try pair.key.pem()), ("reconciler.crt", try pair.certificate.pem()),
      ("ca.crt", trusted), ("client.json", Bytes(client.text(.indented) + "\n")),
    ]
    try CommandError.withContext("cannot write to \(path)", advice: "choose another --out") {
      try Files.makeDirectories(path)
      for (name, bytes) in files { try Files.replace("\(path)/\(name)", with: bytes) }
    }
  }
}

import Base
import CommandKit
import Cryptography
import JSON
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The PKI directory` {
  let cluster: TemporaryCluster
  let plan = ClusterPlan.singleHost()
  var directory: ClusterDirectory { cluster.directory }
  var files: PKIDirectory { PKIDirectory(cluster: directory) }
  let leaves: [LeafCertificateSpec]

  init() throws {
    cluster = try TemporaryCluster()
    leaves = try LeafCertificateSpec.all(of: plan, in: cluster.directory)
    try sync { $0.createsMissingCAs = true }
  }

  @discardableResult
  func sync(_ configure: (inout CertificateSyncOptions) -> Void = { _ in }) throws
    -> CertificateOutcome
  {
    var options = CertificateSyncOptions()
    configure(&options)
    return try CertificateSync.run(plan, in: directory, options)
  }

  func leaf(_ name: String) throws -> Certificate {
    try #require(try files.readLeafCertificate(name))
  }

  /// Returns the CAs and leaf certificates whose files `change` replaces.
  func replaced(by change: () throws -> Void) throws -> Set<String> {
    let names = leaves.map(\.name) + plan.domains.map(\.caName)
    func contents() -> [Bytes?] { names.map { try? Files.read(directory.certificateFile($0)) } }
    let before = contents()
    try change()
    return Set(zip(names, zip(before, contents())).filter { $1.0 != $1.1 }.map(\.0))
  }

  @Test func `a certificate is valid only in its trust domain`() throws {
    let domains = [
      "peer-ca": ["members/s1-peer"], "node-ca": ["members/s1-nodes", "nodes/n1", "dns/n1"],
      "client-ca": ["members/s1-server", "clients/root", "clients/apiserver-1"],
      "api-ca": ["api/kubernetes-admin", "api/n1"], "agent-ca": ["agents/n1"],
    ]
    for (ca, names) in domains {
      let signer = try files.readCertificates(ca)[0]
      #expect(try domains.values.joined().filter { try leaf($0).isSigned(by: signer) } == names)
    }
  }

  @Test func `private keys and the kubeconfig are readable only by their owner`() throws {
    let names = leaves.map(\.name) + plan.domains.map(\.caName) + ["service-accounts"]
    for path in names.map(directory.privateKeyFile) + [directory.kubeconfig] {
      #expect(try permissions(of: path) == 0o600, "\(path)")
    }
  }

  @Test func `users and nodes have the identities that Kubernetes authorizes`() throws {
    #expect(try leaf("api/kubernetes-admin").identity?.organizations == ["system:masters"])
    #expect(try leaf("api/n1").identity?.commonName == "system:node:n1")
    #expect(try leaf("api/n1").identity?.organizations == ["system:nodes"])
    let server = try leaf("api/apiserver-1")
    #expect(
      server.covers(hostName: "kubernetes.default.svc") && server.covers(address: "10.96.0.1"))
  }

  @Test func `a repeated sync changes no certificate, and the next is due in two thirds of a year`()
    throws
  {
    #expect(try replaced { try sync() } == [])
    let hours = try (sync().nextDue.milliseconds - Machine.wallTime().milliseconds) / 3_600_000
    #expect((5839...5840).contains(hours))
  }

  @Test(arguments: [(230, false), (250, true), (4000, true)])
  func `a certificate is renewed after two thirds of its validity, even if it has expired`(
    ageDays: Int64, isRenewed: Bool
  ) throws {
    let signer = try #require(try TrustDomainCAs(reading: .storeClients, from: files)).signer
    let issued = WallTime(milliseconds: Machine.wallTime().milliseconds - ageDays * 86_400_000)
    let profile = LeafCertificateSpec.root.profile(at: issued, validity: .seconds(365 * 86_400))
    try files.write(signer.issue(profile), as: "clients/root")
    #expect(try replaced { try sync() } == (isRenewed ? ["clients/root"] : []))
  }

  @Test func `a renewal replaces every certificate and updates the kubeconfig, but keeps the CAs`()
    throws
  {
    let accounts = try Files.read(directory.privateKeyFile("service-accounts"))
    #expect(try replaced { try sync { $0.renewsAll = true } } == Set(leaves.map(\.name)))
    #expect(try Files.read(directory.privateKeyFile("service-accounts")) == accounts)
    let user = try Kubeconfig(decoding: Files.read(directory.kubeconfig)).value["users"]?[0]
    let key = try Base64.encode(Files.read(directory.privateKeyFile("api/kubernetes-admin")))
    #expect(user?["user"]?["client-key-data"]?.string == key)
  }

  @Test func `a shorter validity replaces the certificates immediately`() throws {
    var shorter = plan
    shorter.certificateValidity.leafValidity = .seconds(86_400)
    let names = try replaced { _ = try CertificateSync.run(shorter, in: directory, .init()) }
    #expect(names == Set(leaves.map(\.name)))
  }

  @Test func `a missing, damaged or mismatched leaf file is issued again`() throws {
    try Files.remove(directory.privateKeyFile("clients/root"))
    try write("damaged", to: directory.certificateFile("api/n1"))
    try files.write(PrivateKey.generate(), as: "agents/n1")
    #expect(try replaced { try sync() } == ["clients/root", "api/n1", "agents/n1"])
    for spec in leaves { #expect(try files.readLeafCertificate(spec.name) != nil) }
  }

  @Test(arguments: [
    ("api-ca.crt", nil), ("api-ca.key", nil), ("api-ca.crt", ""), ("api-ca.key", "damaged"),
  ])
  func `a CA with one bad file is never replaced, and other trust domains are still renewed`(
    name: String, contents: String?
  ) throws {
    let path = "\(directory.pki)/\(name)"
    if let contents { try write(contents, to: path) } else { try Files.remove(path) }
    let names = try replaced {
      expectError(containing: path) {
        try sync { ($0.createsMissingCAs, $0.renewsAll) = (true, true) }
      }
    }
    #expect(names == Set(leaves.filter { $0.domain != .api }.map(\.name)))
  }

  @Test func `a CA key that matches no CA certificate is an error`() throws {
    try files.write(PrivateKey.generate(), as: "peer-ca")
    expectError(containing: "does not match") { try sync { $0.createsMissingCAs = true } }
  }

  @Test func `only keelson up replaces a CA whose files are both missing`() throws {
    try [directory.certificateFile("peer-ca"), directory.privateKeyFile("peer-ca")].forEach(
      Files.remove)
    expectError(containing: "are missing") { try sync() }
    let names = try replaced { try sync { $0.createsMissingCAs = true } }
    #expect(names == ["peer-ca", "members/s1-peer"])
  }

  @Test func `a rotation trusts the new CA, then signs with it, then drops the old one`() throws {
    func rotate() throws -> [Certificate] {
      try sync { $0.rotated = [.api] }
      return try files.readCertificates("api-ca")
    }
    let old = try files.readCertificates("api-ca")[0]
    let first = try rotate()
    try #require(first.count == 2)
    #expect(try first[0].fingerprint == old.fingerprint && leaf("api/n1").isSigned(by: old))
    #expect(try rotate().map(\.fingerprint) == [first[1].fingerprint, old.fingerprint])
    #expect(try leaf("api/n1").isSigned(by: first[1]))
    #expect(try rotate().map(\.fingerprint) == [first[1].fingerprint])
  }

  @Test func `a CA rotation that was interrupted after renaming the new key is completed`() throws {
    try sync { $0.rotated = [.api] }
    let trusted = try files.readCertificates("api-ca")
    try Files.rename(
      directory.privateKeyFile("api-ca-next"), to: directory.privateKeyFile("api-ca"))
    try sync()
    #expect(
      try files.readCertificates("api-ca").map(\.fingerprint)
        == trusted.reversed().map(\.fingerprint))
    #expect(try leaf("api/n1").isSigned(by: trusted[1]))
  }

  @Test(arguments: [false, true])
  func `an interrupted certificate replacement is recovered to a matching certificate and key`(
    hasMovedKey: Bool
  ) throws {
    let (name, pending) = ("clients/root", "clients/root" + TLSCredentials.pendingSuffix)
    let (old, new) = (try leaf(name), try leaf("api/n1"))
    try Files.rename(directory.certificateFile("api/n1"), to: directory.certificateFile(pending))
    try Files.rename(
      directory.privateKeyFile("api/n1"), to: directory.privateKeyFile(hasMovedKey ? name : pending)
    )
    try files.finishInterruptedReplacement(of: name)
    #expect(try leaf(name).fingerprint == (hasMovedKey ? new : old).fingerprint)
  }

  @Test func `a CA that is not valid yet blocks renewals until it is replaced explicitly`() throws {
    let future = WallTime(milliseconds: Machine.wallTime().milliseconds + 30 * 86_400_000)
    _ = try TrustDomainCAs(creating: .storePeers, in: files, settings: .init(), now: future)
    #expect(try replaced { expectError(containing: "replace-ca") { try sync() } } == [])
    #expect(
      try replaced { try sync { $0.replacesInvalid = true } } == ["peer-ca", "members/s1-peer"])
    try sync()
    #expect(
      try files.readCertificates("peer-ca").map { $0.notBefore < Machine.wallTime() } == [true])
  }

  @Test func `a lost public key of the service accounts is derived from the private key`() throws {
    let path = directory.publicKeyFile("service-accounts")
    let original = try Files.read(path)
    try Files.remove(path)
    try sync()
    #expect(try Files.read(path) == original)
  }

  @Test func `a worker host gets only the certificates of its node and host agent`() throws {
    let specs = try LeafCertificateSpec.all(of: .of(.sample(2, .node), servers: []), in: directory)
    #expect(
      Set(specs.map(\.name)) == ["nodes/h2", "dns/h2", "api/h2", "agents/h2", "hosts/client"])
  }

  @Test func `an API server's certificate has the virtual IP and the additional names`() throws {
    var plan = ClusterPlan.of(.sample(1), servers: [])
    plan.membership?.apiAddress = IPv4Address("192.0.2.100")
    plan.membership?.apiNames = ["api.example.com", "203.0.113.9"]
    _ = try CertificateSync.run(plan, in: directory, .init())
    let server = try leaf("api/apiserver-1")
    #expect(["192.0.2.1", "192.0.2.100", "203.0.113.9"].allSatisfy(server.covers(address:)))
    #expect(server.covers(hostName: "api.example.com"))
  }
}

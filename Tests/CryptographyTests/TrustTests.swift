import Base
import Cryptography
import Linux
import Testing

/// Trust decisions must match Go's crypto/x509, which etcd and kube-apiserver use.
@Suite struct `Certificate trust` {
  private let tool: OpenSSLTool
  private let root: CertificateAuthority
  /// Signed by `root`.
  private let intermediate: CertificateAuthority

  init() throws {
    tool = try OpenSSLTool()
    for name in ["root", "middle"] {
      try Self.check(
        tool.run(["ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", "\(name).key"]))
    }
    _ = try tool.write("ca.ext", "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign\n")
    try Self.check(
      tool.run([
        "req", "-x509", "-new", "-key", "root.key", "-subj", "/CN=root", "-days", "2", "-out",
        "root.crt",
      ]))
    try Self.check(
      tool.run(["req", "-new", "-key", "middle.key", "-subj", "/CN=middle", "-out", "middle.csr"]))
    try Self.check(
      tool.run([
        "x509", "-req", "-in", "middle.csr", "-CA", "root.crt", "-CAkey", "root.key",
        "-CAcreateserial", "-extfile", "ca.ext", "-days", "2", "-out", "middle.crt",
      ]))
    root = try Self.authority("root", tool)
    intermediate = try Self.authority("middle", tool)
  }

  private static func check(_ run: (output: String, code: Int32)) throws {
    try #require(run.code == 0, "\(run.output)")
  }

  private static func authority(
    _ name: String, _ tool: OpenSSLTool
  ) throws -> CertificateAuthority {
    CertificateAuthority(
      certificate: try Certificate(pem: Files.read(tool.path(name + ".crt"))),
      key: try PrivateKey(pem: Files.read(tool.path(name + ".key"))))
  }

  private func issue(
    _ name: String, by authority: CertificateAuthority
  ) throws -> TLSCredentials {
    let issued = try authority.issue(
      CertificateProfile(
        commonName: name, usage: .both, hostNames: ["localhost"], now: Machine.wallTime(),
        validity: .seconds(3600)))
    return TLSCredentials(
      certificateFile: try tool.write(name + ".crt", issued.certificate.pem()),
      privateKeyFile: try tool.write(name + ".key", issued.key.pem()))
  }

  /// Returns the client's user name as seen by a server with this CA bundle. Throws if either side
  /// rejects the other.
  private func user(
    client: TLSCredentials, server: TLSCredentials, trusted: String
  ) throws -> String? {
    let context = try TLSContext(.client(client, trustedFile: trusted))
    let caller = try context.makeSession(serverName: "localhost")
    let taker = try TLSContext(.server(server, trustedFile: trusted)).makeSession()
    for _ in 0..<6 {
      let isOpen = try caller.advanceHandshake()
      Self.transfer(caller, taker)
      let isTaken = try taker.advanceHandshake()
      Self.transfer(taker, caller)
      if isOpen && isTaken { return taker.peer?.commonName }
    }
    Issue.record("no end of the handshake")
    return nil
  }

  private static func transfer(_ source: TLSSession, _ target: TLSSession) {
    var buffer = ByteBuffer()
    source.takeOutput(into: &buffer)
    target.receive(buffer.take())
  }

  @Test func `an intermediate CA can be a trust anchor without its root`() throws {
    let server = try issue("server", by: intermediate)
    let client = try issue("client", by: intermediate)
    let trusted = tool.path("middle.crt")
    #expect(try user(client: client, server: server, trusted: trusted) == "client")
    // Certificates that the root signed directly are not trusted.
    let other = try issue("other", by: root)
    #expect(throws: TLSError.self) {
      try self.user(client: other, server: server, trusted: trusted)
    }
  }

  /// `openssl x509 -text` writes such files, and Windows editors write CRLF.
  @Test func `a CA bundle may contain comments, an expired CA and CRLF line endings`() throws {
    let now = Machine.wallTime().milliseconds
    let past = try CertificateAuthority.create(
      commonName: "middle", now: WallTime(milliseconds: now - 864_000_000), validity: .seconds(60))
    let parts = [
      "# authorities of the test\nCertificate:\n    Data: an expired one of the same name",
      try past.certificate.pem().text, "middle", try intermediate.certificate.pem().text, "root",
      try root.certificate.pem().text, "the end",
    ]
    let text = parts.joined(separator: "\n").split(
      separator: "\n", omittingEmptySubsequences: false
    ).joined(separator: "\r\n")
    let trusted = try tool.write("bundle.crt", Bytes(text))
    let server = try issue("server", by: root)
    let client = try issue("client", by: intermediate)
    #expect(try user(client: client, server: server, trusted: trusted) == "client")
    #expect(try user(client: server, server: client, trusted: trusted) == "server")
  }

  /// Go checks only extended key usages (x509.Certificate.Verify with KeyUsages), and
  /// `anyExtendedKeyUsage` allows all of them.
  @Test(arguments: [
    ("keyUsage=critical,keyEncipherment", true),
    ("keyUsage=critical,keyEncipherment\nextendedKeyUsage=clientAuth", true),
    ("keyUsage=critical,digitalSignature\nextendedKeyUsage=anyExtendedKeyUsage", true),
    ("extendedKeyUsage=codeSigning,clientAuth", true),
    ("basicConstraints=CA:FALSE", true),
    ("extendedKeyUsage=serverAuth", false),
    ("keyUsage=critical,digitalSignature\nextendedKeyUsage=codeSigning", false),
  ])
  func `only the extended key usage decides whether a client certificate is accepted`(
    _ extensions: String, _ isAccepted: Bool
  ) throws {
    _ = try tool.write("client.ext", Bytes(extensions + "\n"))
    try Self.check(
      tool.run([
        "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
        "-keyout", "c.key", "-subj", "/CN=someone", "-out", "c.csr",
      ]))
    try Self.check(
      tool.run([
        "x509", "-req", "-in", "c.csr", "-CA", "root.crt", "-CAkey", "root.key", "-CAcreateserial",
        "-extfile", "client.ext", "-days", "2", "-out", "c.crt",
      ]))
    let client = TLSCredentials(
      certificateFile: tool.path("c.crt"), privateKeyFile: tool.path("c.key"))
    let server = try issue("server", by: root)
    let trusted = tool.path("root.crt")
    if isAccepted {
      #expect(try user(client: client, server: server, trusted: trusted) == "someone")
    } else {
      #expect(throws: TLSError.self) {
        try self.user(client: client, server: server, trusted: trusted)
      }
    }
  }

  /// PKCS #8 and the older form of `openssl ec -aes128`.
  @Test(arguments: [
    ["pkcs8", "-topk8", "-in", "middle.key", "-out", "locked.key", "-passout", "pass:secret"],
    ["ec", "-aes128", "-in", "middle.key", "-out", "locked.key", "-passout", "pass:secret"],
  ])
  func `every key loader rejects an encrypted key with an error that names the file`(
    _ arguments: [String]
  ) throws {
    try Self.check(tool.run(arguments))
    let path = tool.path("locked.key")
    let locked = CryptoError.encryptedKey(path: path)
    let pem = try Files.read(path)
    #expect(throws: locked) { try PrivateKey(pem: pem, path: path) }
    #expect(throws: locked) { try PublicKey(pem: pem, path: path) }
    let credentials = TLSCredentials(
      certificateFile: tool.path("middle.crt"), privateKeyFile: path)
    #expect(throws: locked) { try TLSContext(.server(credentials)) }
    #expect(throws: locked) { try TLSContext(.client(credentials, trustedFile: nil)) }
    #expect(locked.description.contains("openssl pkey -in \(path) -out"))
  }
}

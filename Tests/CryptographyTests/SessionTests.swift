import Base
import Cryptography
import Linux
import Testing

@Suite struct `In-memory TLS sessions` {
  private let tool: OpenSSLTool
  private let authority: CertificateAuthority

  init() throws {
    tool = try OpenSSLTool()
    authority = try CertificateAuthority.create(
      commonName: "CA", now: Machine.wallTime(), validity: .seconds(3600))
    _ = try tool.write("ca.crt", authority.certificate.pem())
  }

  private func credentials(_ name: String) throws -> TLSCredentials {
    let issued = try authority.issue(
      CertificateProfile(
        commonName: name, usage: .both, hostNames: ["localhost"], now: Machine.wallTime(),
        validity: .seconds(3600)))
    return TLSCredentials(
      certificateFile: try tool.write(name + ".crt", issued.certificate.pem()),
      privateKeyFile: try tool.write(name + ".key", issued.key.pem()))
  }

  private func pair(
    client: TLSSettings? = nil, server: TLSSettings? = nil
  ) throws -> (client: TLSSession, server: TLSSession) {
    let trusted = tool.path("ca.crt")
    let serverSettings = try server ?? .server(credentials("server"), trustedFile: trusted)
    let clientSettings = try client ?? .client(credentials("client"), trustedFile: trusted)
    return (
      try TLSContext(clientSettings).makeSession(serverName: "localhost"),
      try TLSContext(serverSettings).makeSession()
    )
  }

  /// Transfers ciphertext in chunks of `part` bytes until both sessions are open.
  private func completeHandshake(
    _ client: TLSSession, _ server: TLSSession, part: Int = .max
  ) throws {
    for _ in 0..<10 {
      let clientIsOpen = try client.advanceHandshake()
      try transfer(client, server, part: part)
      let serverIsOpen = try server.advanceHandshake()
      try transfer(server, client, part: part)
      if clientIsOpen && serverIsOpen { return }
    }
    Issue.record("no end of the handshake")
  }

  private func transfer(_ source: TLSSession, _ target: TLSSession, part: Int) throws {
    var buffer = ByteBuffer()
    source.takeOutput(into: &buffer)
    var rest = buffer.take()
    while !rest.isEmpty {
      target.receive(rest.prefix(part))
      rest = rest.dropFirst(part)
      if target.state == .handshaking, !rest.isEmpty { _ = try target.advanceHandshake() }
    }
  }

  private func plaintext(_ session: TLSSession) throws -> Bytes {
    var buffer = ByteBuffer()
    while try session.read(into: &buffer, upTo: 1 << 20) {}
    return buffer.take()
  }

  @Test(arguments: [Int.max, 1, 7])
  func `both sides learn the peer's identity, however the bytes are split`(_ part: Int) throws {
    let (client, server) = try pair()
    #expect(client.peer == nil && server.peer == nil)
    try completeHandshake(client, server, part: part)
    #expect(client.peer?.commonName == "server")
    #expect(server.peer?.commonName == "client")
    #expect(client.negotiatedProtocol == "h2" && server.negotiatedProtocol == "h2")
    #expect(client.version == "TLSv1.3")
  }

  @Test func `plaintext is sent in records of the maximum size`() throws {
    let (client, server) = try pair()
    try completeHandshake(client, server)
    let message = Bytes((0..<100_000).map { UInt8(truncatingIfNeeded: $0 &* 31) })
    try client.write(message)
    var ciphertext = ByteBuffer()
    client.takeOutput(into: &ciphertext)
    // RFC 8446 section 5: 5 bytes of header, 1 of type and 16 of tag for at most 16,384 bytes.
    let records = (100_000 + 16_383) / 16_384
    #expect(ciphertext.count == 100_000 + records * 22)
    server.receive(ciphertext.take())
    #expect(try plaintext(server) == message)
    #expect(!client.hasOutput)
  }

  /// Without this, 100 connections that had each read 3 MB would hold 130 MiB until they close.
  @Test func `an idle session releases the buffers that a burst allocated`() throws {
    let (client, server) = try pair()
    try completeHandshake(client, server)
    let burst = Bytes([UInt8](repeating: 0x62, count: 3_000_000))
    var ciphertext = ByteBuffer()
    try server.write(burst, into: &ciphertext)
    #expect(server.bufferBytes < 32 << 10)
    client.receive(ciphertext.take())
    #expect(try plaintext(client) == burst)
    #expect(client.bufferBytes < 32 << 10)
    // The session still works afterward.
    try server.write("more", into: &ciphertext)
    client.receive(ciphertext.take())
    #expect(try plaintext(client) == "more")
  }

  @Test(arguments: 0..<4 as Range<UInt64>)
  func `plaintext is unchanged however writes and reads are split`(seed: UInt64) throws {
    let (client, server) = try pair()
    try completeHandshake(client, server)
    var random = PRNG(seed: seed)
    var (sent, ciphertext, received) = (ByteBuffer(), ByteBuffer(), ByteBuffer())
    for _ in 0..<30 {
      let count = random.randomBelow(1 << random.randomBelow(17))
      let part = Bytes((0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) })
      sent.write(part)
      // Output that is still pending must precede that of the next write.
      if random.randomBelow(3) == 0 {
        try client.write(part)
      } else {
        try client.write(part, into: &ciphertext)
      }
    }
    client.takeOutput(into: &ciphertext)
    var rest = ciphertext.take()
    while !rest.isEmpty {
      let count = 1 + random.randomBelow(1 << random.randomBelow(17))
      server.receive(rest.prefix(count))
      rest = rest.dropFirst(count)
      _ = try server.read(into: &received, upTo: 1 + random.randomBelow(20_000))
    }
    received.write(try plaintext(server))
    #expect(received.bytes == sent.bytes)
    #expect(server.bufferBytes == 0)
  }

  @Test func `a session distinguishes close_notify from a truncated connection`() throws {
    let (client, server) = try pair()
    try completeHandshake(client, server)
    #expect(throws: TLSError.truncated) { try server.checkCleanShutdown() }
    client.close()
    try transfer(client, server, part: .max)
    #expect(try plaintext(server).isEmpty)
    #expect(server.state == .closed)
    try server.checkCleanShutdown()
  }

  @Test func `a modified ciphertext byte terminates the session`() throws {
    let (client, server) = try pair()
    try completeHandshake(client, server)
    try client.write("secret")
    var buffer = ByteBuffer()
    client.takeOutput(into: &buffer)
    var bytes = buffer.take().array
    bytes[10] ^= 1
    server.receive(Bytes(bytes))
    #expect(throws: TLSError.self) { try self.plaintext(server) }
  }

  @Test func `the client sends no certificate if the server requests none`() throws {
    let server = TLSSettings.server(try credentials("server"))
    let (clientSession, serverSession) = try pair(server: server)
    try completeHandshake(clientSession, serverSession)
    #expect(serverSession.peer == nil)
    #expect(clientSession.peer?.commonName == "server")
  }

  @Test func `an optional client certificate is verified if it is presented`() throws {
    let trusted = tool.path("ca.crt")
    var server = TLSSettings.server(try credentials("server"), trustedFile: trusted)
    server.verification = .ifGiven
    let (anonymous, first) = try pair(client: .client(trustedFile: trusted), server: server)
    try completeHandshake(anonymous, first)
    #expect(first.peer == nil)
    let (known, second) = try pair(server: server)
    try completeHandshake(known, second)
    #expect(second.peer?.commonName == "client")
    let stranger = try CertificateAuthority.create(
      commonName: "stranger", now: Machine.wallTime(), validity: .seconds(60))
    let issued = try stranger.issue(
      CertificateProfile(
        commonName: "root", usage: .client, now: Machine.wallTime(), validity: .seconds(60)))
    let foreign = TLSCredentials(
      certificateFile: try tool.write("f.crt", issued.certificate.pem()),
      privateKeyFile: try tool.write("f.key", issued.key.pem()))
    let (unknown, third) = try pair(
      client: .client(foreign, trustedFile: trusted), server: server)
    #expect(throws: TLSError.self) { try self.completeHandshake(unknown, third) }
    #expect(third.peer == nil)
  }

  @Test func `a randomly mutated handshake never crashes or yields a wrong identity`() throws {
    let trusted = tool.path("ca.crt")
    let serverContext = try TLSContext(.server(credentials("server"), trustedFile: trusted))
    let clientContext = try TLSContext(.client(credentials("client"), trustedFile: trusted))
    var generator = PRNG(seed: 9)
    var rejections = 0
    for _ in 0..<150 {
      let server = try serverContext.makeSession()
      let client = try clientContext.makeSession(serverName: "localhost")
      var turnToBreak = generator.randomBelow(3)
      var sessions = (source: client, target: server)
      for _ in 0..<8 {
        do {
          _ = try sessions.source.advanceHandshake()
          var buffer = ByteBuffer()
          sessions.source.takeOutput(into: &buffer)
          var bytes = buffer.take().array
          if turnToBreak == 0, !bytes.isEmpty {
            bytes[generator.randomBelow(bytes.count)] ^= UInt8(1 + generator.randomBelow(255))
          }
          turnToBreak -= 1
          sessions.target.receive(Bytes(bytes))
        } catch {
          rejections += 1
          break
        }
        sessions = (sessions.target, sessions.source)
      }
      // Some bytes are ignored, such as the version in a record header (RFC 8446 section 5.1).
      #expect(server.peer.map { $0.commonName == "client" } ?? true)
      #expect(client.peer.map { $0.commonName == "server" } ?? true)
    }
    #expect(rejections > 120)
  }

  @Test
  func `credentials still load when a renewal has replaced the key but not yet the certificate`()
    throws
  {
    let (old, new) = (try credentials("client"), try credentials("client.next"))
    let mixed = TLSCredentials(
      certificateFile: old.certificateFile, privateKeyFile: new.privateKeyFile)
    let (client, server) = try pair(client: .client(mixed, trustedFile: tool.path("ca.crt")))
    try completeHandshake(client, server)
    #expect(server.peer?.commonName == "client.next")
  }

  @Test func `the error for a missing or invalid credentials file names the file`() throws {
    let good = try credentials("server")
    let missing = TLSCredentials(
      certificateFile: tool.path("no.crt"), privateKeyFile: good.privateKeyFile)
    do {
      _ = try TLSContext(.server(missing))
      Issue.record("a context without a certificate")
    } catch .file(let path, let role, _) {
      #expect(path == missing.certificateFile && role == .certificate)
    } catch {
      Issue.record("\(error)")
    }
    let other = try credentials("other")
    let mixed = TLSCredentials(
      certificateFile: good.certificateFile, privateKeyFile: other.privateKeyFile)
    #expect(
      throws: CryptoError.keyMismatch(
        certificate: good.certificateFile, key: other.privateKeyFile)
    ) { _ = try TLSContext(.server(mixed)) }
    do {
      _ = try TLSContext(.client(trustedFile: good.privateKeyFile))
      Issue.record("a key as an authority")
    } catch .file(let path, let role, _) {
      #expect(path == good.privateKeyFile && role == .trustedCertificates)
    } catch {
      Issue.record("\(error)")
    }
  }
}

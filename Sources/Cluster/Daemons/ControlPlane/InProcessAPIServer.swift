import APIServer
import APIServerCore
import Base
public import CommandKit
import Cryptography
public import EventLoop
import HTTP
public import KubeClientCore
import Linux
import StoreClient

/// An API server inside a command, for a store whose own API server does not run.
///
/// It listens on a free loopback port, and accepts only a certificate that exists in this process.
/// Use it only on the loop's thread.
public final class InProcessAPIServer {
  /// The address of the server, and the credentials of its administrator.
  public let context: KubeconfigContext
  private let server: APIServer
  /// In-memory files, because OpenSSL reads credentials from files.
  private let authorityFile: FileDescriptor
  private let credentialsFile: FileDescriptor

  /// The server responds once it has read the store's objects.
  public init(store: DirectObjectClient, hasServiceAccounts: Bool, loop: EventLoop) throws {
    let now = Machine.wallTime()
    let validity = Duration.seconds(365 * 86_400)
    let authority = try CertificateAuthority.create(
      commonName: "keelson", now: now, validity: validity)
    let leaf = try authority.issue(
      CertificateProfile(
        commonName: "kubernetes-admin", organizations: ["system:masters"], usage: .both,
        addresses: ["127.0.0.1"], now: now, validity: validity))
    authorityFile = try Files.makeSealedExecutable(authority.certificate.pem(), named: "ca")
    credentialsFile = try Files.makeSealedExecutable(
      Bytes(joining: [leaf.certificate.pem(), leaf.key.pem()]), named: "credentials")
    let trusted = authorityFile.procPath
    let credentials = credentialsFile.procPath
    let tls = TLSSettings.server(
      TLSCredentials(certificateFile: credentials, privateKeyFile: credentials),
      trustedFile: trusted)
    var core = APICore.Configuration.forOneCommand(entropy: Machine.randomUInt64())
    core.settings.hasServiceAccounts = hasServiceAccounts
    server = try APIServer(
      APIServerConfiguration(
        core: core, address: SocketAddress(.loopbackV4, port: 0), tls: try TLSContext(tls)),
      client: store.client, workers: try WorkerPool(threads: 1), loop: loop,
      logger: Logger("apiserver", minimum: .error))
    context = KubeconfigContext(
      server: try URL("https://127.0.0.1:\(server.address.port)"), authority: .file(trusted),
      credentials: .file(credentials))
    server.start()
  }
}

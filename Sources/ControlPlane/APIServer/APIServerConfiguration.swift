public import APIServerCore
import Base
public import Cryptography
public import Linux

/// How one API server is run.
public struct APIServerConfiguration: Sendable {
  public var core: APICore.Configuration
  /// Where it listens; port 0 takes a free one.
  public var address: SocketAddress
  /// It listens at the same port of these too.
  public var additionalHosts: [SocketHost] = []
  /// The pid of an API server on this host whose listening sockets this one takes over.
  public var predecessor: Int32?
  /// The server's certificate, and the authority that vouches for clients.
  public var tls: TLSContext
  /// Nil: no service account has a token, and none is believed.
  public var tokens: TokenKeys?
  /// The client's side of connections to agents: nil for a server that reaches none.
  public var agents: TLSContext?
  /// The servers of extension APIs are shown this certificate. Without it, none is reached.
  public var frontProxy: TLSCredentials?
  /// The events of the core's audit policy go here.
  public var auditLog: AuditFile?
  /// This answers the paths below `/page`. Without it, they are not found.
  public var dashboard: (any DashboardService)?
  /// Nil if the cluster history is disabled.
  public var history: HistoryConfiguration?

  public init(core: APICore.Configuration, address: SocketAddress, tls: TLSContext) {
    self.core = core
    self.address = address
    self.tls = tls
  }

  /// The core's part, with what it tells others of the tokens' keys.
  var coreWithKeys: APICore.Configuration {
    var core = core
    do throws(CryptoError) {
      core.settings.tokenKeys = try tokens?.verifier.keySet()
    } catch {
      preconditionFailure("a key on P-256 has a point: \(error)")
    }
    return core
  }

  /// The settings of the port: clients are asked for certificates where `clients` names an
  /// authority, and need not have one.
  public static func settings(
    _ credentials: TLSCredentials, clients: String?
  ) -> TLSSettings {
    var settings = TLSSettings.server(credentials, trustedFile: clients)
    if clients != nil { settings.verification = .ifGiven }
    return settings
  }
}

/// The keys of service accounts' tokens.
public struct TokenKeys: Sendable {
  /// Nil where this API server gives no tokens.
  public var signer: TokenSigner?
  public var verifier: TokenVerifier

  public init(signer: TokenSigner?, verifier: TokenVerifier) {
    self.signer = signer
    self.verifier = verifier
  }

  /// Carries out one of the core's questions; on any thread.
  func perform(_ token: TokenOperation) -> ShellResponse {
    switch token {
    case .verify(let token):
      return .verified(claims: try? verifier.claims(of: token))
    case .sign(let claims):
      guard let signer else { return .failed("this API server has no service account signing key") }
      do throws(CryptoError) {
        return .signed(token: try signer.token(claims: claims))
      } catch {
        return .failed(error.description)
      }
    }
  }
}

/// What workers answer.
enum TokenOperation: Sendable {
  case verify(String)
  case sign(Bytes)
}

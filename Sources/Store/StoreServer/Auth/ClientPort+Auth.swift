import EventLoop
import Base
import EtcdAPI
import HTTP
import KVStore
import Linux
import Protobuf
import StoreServerCore

/// Token and password handling, shared by gRPC and the JSON gateway.
extension ClientPort {
  private static let tokenField: Bytes = "token"
  private static let authorizationField: Bytes = "authorization"

  /// Returns the certificate's identity, with the user from the call's token if there is one.
  func addingUser(of metadata: HeaderFields, to certificate: ClientIdentity?) -> ClientIdentity? {
    guard let token = metadata[Self.tokenField] ?? metadata[Self.authorizationField],
      !token.isEmpty, let owner
    else { return certificate }
    var identity = certificate ?? ClientIdentity(commonName: Bytes(), organizations: [])
    identity.user =
      tokens?.user(of: token, secret: owner.tokenSecret, at: Machine.wallTime()) ?? .invalidToken
    return identity
  }

  /// Whether the certificate's common name (CN) is used as a user name. This is never the case for
  /// a node certificate, so that the node CA cannot issue a certificate for the user `root`.
  func usesCommonNameAsUser(_ certificate: ClientIdentity) -> Bool {
    trustsCommonName && !certificate.commonName.isEmpty
      && certificate.organizations != [CertificateRoles.node]
  }

  func startPasswordJob(_ job: PasswordJob) {
    guard let owner else { return }
    let (origin, issuer) = (job.origin, tokens?.issuer(secret: owner.tokenSecret))
    passwords.add(job, issuer: issuer) { [weak self] in
      self?.calls.method(of: origin) != nil
    } completion: { [weak self] outcome in
      if case .verify(let user, _, _) = job.operation,
        case .rejected(.authenticationFailed) = outcome
      {
        self?.logger.warn("authentication failed", ["user": user.prefix(255).text])
      }
      self?.finishPasswordJob(origin, with: outcome)
    }
  }

  private func finishPasswordJob(_ origin: RequestOrigin, with outcome: PasswordWorkers.JobResult) {
    guard let owner else { return }
    switch outcome {
    case .request(let event): owner.handle(event)
    case .rejected(let status): rejectCall(origin, status)
    case .token(let token):
      deliver(
        response: AuthenticateResponse(header: owner.header, token: token).encoded, to: origin)
    }
  }
}

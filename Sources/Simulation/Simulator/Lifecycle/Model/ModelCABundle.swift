import Base
import ClusterCore

/// A simulated certificate authority. `id` represents its private key.
struct ModelCA: Hashable {
  let id: Int
  let lifetime: CertificateLifetime
}

/// The CAs of a simulated cluster, which has a single trust domain.
struct ModelCABundle: Hashable {
  var generation: Int64 = 1
  private(set) var signer: ModelCA
  private var successor: ModelCA?
  private var predecessors: [ModelCA] = []

  init(signer: ModelCA) {
    self.signer = signer
  }

  var rotationState: CARotationState {
    CARotationState(
      signer: signer.lifetime, successor: successor?.lifetime,
      predecessors: predecessors.map(\.lifetime))
  }

  /// Performs one step of a CA rotation. `created` is the new CA that the `introduce` step adds.
  mutating func apply(_ step: CARotationState.Step, created: ModelCA) {
    switch step {
    case .introduce: successor = created
    case .promote:
      predecessors.insert(signer, at: 0)
      (signer, successor) = (successor ?? signer, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw: successor = nil
    }
  }

  func verifies(_ certificate: ModelCertificate, at now: WallTime?) -> Bool {
    let issuer = certificate.signer
    guard issuer.id == signer.id || issuer.id == successor?.id || predecessors.contains(issuer)
    else { return false }
    guard let now else { return true }
    return certificate.lifetime.isValid(at: now) && issuer.lifetime.isValid(at: now)
  }
}

/// All certificates of one host.
struct ModelCertificate: Hashable {
  let signer: ModelCA
  let uid: String
  let lifetime: CertificateLifetime
}

extension CertificateLifetime {
  init(from start: WallTime, for duration: Duration) {
    let end = WallTime(milliseconds: start.milliseconds + duration.milliseconds)
    self.init(start: start, end: end)
  }
}

import Base
import ClusterCore

/// A simulated certificate authority. `id` represents its private key.
struct SimulatedCA: Hashable {
  let id: Int
  let lifetime: CertificateLifetime
}

/// The CAs of a simulated cluster, which has a single trust domain.
struct SimulatedCABundle: Hashable {
  private(set) var signer: SimulatedCA
  private var successor: SimulatedCA?
  private var predecessors: [SimulatedCA] = []

  init(signer: SimulatedCA) {
    self.signer = signer
  }

  /// The signer comes first.
  var all: [SimulatedCA] { [signer, successor].compactMap(\.self) + predecessors }

  var rotationState: CARotationState {
    CARotationState(
      signer: signer.lifetime, successor: successor?.lifetime,
      predecessors: predecessors.map(\.lifetime))
  }

  /// Performs one step of a CA rotation. `created` is the new CA that the `introduce` step adds.
  mutating func apply(_ step: CARotationState.Step, created: SimulatedCA) {
    switch step {
    case .introduce: successor = created
    case .promote:
      predecessors.insert(signer, at: 0)
      (signer, successor) = (successor ?? signer, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw: successor = nil
    }
  }

  func verifies(_ certificate: SimulatedCertificate, at now: WallTime?) -> Bool {
    let issuer = certificate.signer
    guard issuer.id == signer.id || issuer.id == successor?.id || predecessors.contains(issuer)
    else { return false }
    guard let now else { return true }
    return certificate.lifetime.isValid(at: now) && issuer.lifetime.isValid(at: now)
  }
}

/// All certificates of one host.
struct SimulatedCertificate: Hashable {
  let signer: SimulatedCA
  let uid: String
  let lifetime: CertificateLifetime
}

extension CertificateLifetime {
  init(from start: WallTime, for duration: Duration) {
    let end = WallTime(milliseconds: start.milliseconds + duration.milliseconds)
    self.init(start: start, end: end)
  }
}

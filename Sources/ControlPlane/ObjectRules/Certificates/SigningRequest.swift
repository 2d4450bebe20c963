public import Base
public import JSON
public import Objects

/// A CertificateSigningRequest: its spec, conditions and certificate.
public struct SigningRequest: Sendable {
  public let spec: CertificatesV1.CertificateSigningRequestSpec
  public let conditions: [Condition]
  /// The issued certificate as Base64-encoded PEM, or empty if there is none.
  public let certificate: String

  /// The signers that Kubernetes defines.
  public enum Signer: String, CaseIterable, Sendable {
    case client = "kubernetes.io/kube-apiserver-client"
    case nodeClient = "kubernetes.io/kube-apiserver-client-kubelet"
    case nodeServing = "kubernetes.io/kubelet-serving"
  }

  /// The conditions that can never be removed.
  public enum Decision: String, CaseIterable, Sendable {
    case approved = "Approved"
    case denied = "Denied"
    case failed = "Failed"
  }

  public init(_ object: JSONObject) {
    let request = CertificatesV1.CertificateSigningRequest(object)
    (spec, conditions) = (request.spec, request.status.conditions)
    certificate = request.status.certificate
  }

  public var signerName: String { spec.signerName }
  /// Nil for an external signer.
  public var signer: Signer? { Signer(rawValue: signerName) }
  public var usages: [String] { spec.usages }

  public func requestedNames() -> CertificateRequestNames? {
    Base64.decode(spec.request).flatMap(CertificateRequestNames.init(pem:))
  }

  /// The true condition for a decision, or nil if there is none.
  public subscript(decision: Decision) -> Condition? {
    conditions.first { $0.type == decision.rawValue && $0.status == "True" }
  }
}

extension SigningRequest {
  /// Preserves the approval and denial conditions of `old`, because permission to write the status
  /// does not include approval.
  public static func preserveApproval(of old: JSONObject, in object: inout JSONObject) {
    func isApproval(_ condition: Condition) -> Bool {
      [.approved, .denied].contains(Decision(rawValue: condition.type))
    }
    let (preserved, sent) = (Self(old).conditions.filter(isApproval), Self(object).conditions)
    guard sent.filter(isApproval) != preserved else { return }
    object[as: AnyKind.Object.self].status.conditions = preserved + sent.filter { !isApproval($0) }
  }

  /// Fills in missing condition timestamps, which the cleanup of old requests relies on.
  public static func fillConditionTimes(
    of object: inout JSONObject, after old: JSONObject, at now: WallTime
  ) {
    let former = Dictionary(grouping: Self(old).conditions) { [$0.type, $0.status] }
    object[as: AnyKind.Object.self].editEach(of: \.status.conditions) { condition in
      let same = former[[condition.type, condition.status]]?.first
      for field in ["lastUpdateTime", "lastTransitionTime"]
      where condition.json[field]?.string == nil {
        condition.json[field] = .string(same?.json[field]?.string ?? now.rfc3339)
      }
    }
  }
}

public import Base
public import JSON
import Objects

/// A CertificateSigningRequest: its spec, conditions and certificate.
public struct SigningRequest: Sendable {
  public let spec: JSONValue
  public let conditions: [JSONValue]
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
    spec = object["spec"] ?? [:]
    conditions = object["status"]?["conditions"]?.array ?? []
    certificate = object["status"]?["certificate"]?.string ?? ""
  }

  public var signerName: String { spec["signerName"]?.string ?? "" }
  /// Nil for an external signer.
  public var signer: Signer? { Signer(rawValue: signerName) }
  public var usages: [String] { (spec["usages"]?.array ?? []).compactMap(\.string) }

  /// Parses `spec.request`. Returns nil if it is malformed.
  public func names() -> RequestedNames? {
    spec["request"]?.string.flatMap(Base64.decode).flatMap(RequestedNames.init(pem:))
  }

  /// The true condition for a decision, or nil if there is none.
  public subscript(decision: Decision) -> JSONValue? {
    conditions.first { $0["type"]?.string == decision.rawValue && $0["status"] == "True" }
  }
}

extension SigningRequest {
  /// Preserves the approval and denial conditions of `old`, because permission to write the status
  /// does not include approval.
  public static func preserveApproval(of old: JSONObject, in object: inout JSONObject) {
    func isApproval(_ condition: JSONValue) -> Bool {
      [.approved, .denied].contains(Decision(rawValue: condition["type"]?.string ?? ""))
    }
    let (preserved, sent) = (Self(old).conditions.filter(isApproval), Self(object).conditions)
    guard sent.filter(isApproval) != preserved else { return }
    object.edit("status") { $0["conditions"] = .array(preserved + sent.filter { !isApproval($0) }) }
  }

  /// Fills in missing condition timestamps, which the cleanup of old requests relies on.
  public static func fillConditionTimes(
    of object: inout JSONObject, after old: JSONObject, at now: WallTime
  ) {
    let former = Dictionary(grouping: Self(old).conditions) { [$0["type"], $0["status"]] }
    let dated = Self(object).conditions.map { condition -> JSONValue in
      guard var new = condition.object else { return condition }
      let same = former[[new["type"], new["status"]]]?.first
      for field in ["lastUpdateTime", "lastTransitionTime"] where new[field]?.string == nil {
        new[field] = .string(same?[field]?.string ?? now.rfc3339)
      }
      return .object(new)
    }
    if !dated.isEmpty { object.edit("status") { $0["conditions"] = .array(dated) } }
  }
}

public import Base
public import JSON
import Objects

/// A CertificateSigningRequest: what it asks for, and what has been decided about it.
public struct SigningRequest: Sendable {
  public let spec: JSONValue
  public let conditions: [JSONValue]
  /// The issued certificate as PEM in Base64; empty until there is one.
  public let certificate: String

  /// The signers that Kubernetes defines.
  public enum Signer: String, CaseIterable, Sendable {
    case client = "kubernetes.io/kube-apiserver-client"
    case nodeClient = "kubernetes.io/kube-apiserver-client-kubelet"
    case nodeServing = "kubernetes.io/kubelet-serving"
  }

  /// The conditions that can never be taken back.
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
  /// Nil where somebody else is to sign.
  public var signer: Signer? { Signer(rawValue: signerName) }
  public var usages: [String] { (spec["usages"]?.array ?? []).compactMap(\.string) }

  /// Parses `spec.request`; nil where it is malformed.
  public func names() -> RequestedNames? {
    spec["request"]?.string.flatMap(Base64.decode).flatMap(RequestedNames.init(pem:))
  }

  /// The condition that states a decision; nil where it has not been taken.
  public subscript(decision: Decision) -> JSONValue? {
    conditions.first { $0["type"]?.string == decision.rawValue && $0["status"] == "True" }
  }
}

extension SigningRequest {
  /// Keeps approval and denial as `old` has them: who may write the status may not decide.
  public static func preserveApproval(of old: JSONObject, in object: inout JSONObject) {
    func isApproval(_ condition: JSONValue) -> Bool {
      [.approved, .denied].contains(Decision(rawValue: condition["type"]?.string ?? ""))
    }
    let (preserved, sent) = (Self(old).conditions.filter(isApproval), Self(object).conditions)
    guard sent.filter(isApproval) != preserved else { return }
    object.edit("status") { $0["conditions"] = .array(preserved + sent.filter { !isApproval($0) }) }
  }

  /// Gives conditions the times that their writer left out. Old requests are removed by them.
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

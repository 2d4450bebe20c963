public import JSON
import Objects

/// The Status with which a webhook or a policy ends a request.
public struct Denial: Error, Hashable, Sendable {
  /// This is HTTP's code, from 400 to 599.
  public let code: Int
  /// This is a meta/v1 StatusReason, or empty.
  public let reason: String
  public let message: String
  /// These are meta/v1 StatusDetails.
  public let details: JSONObject?

  /// Reads a meta/v1 Status. A code that tells of no failure becomes 400.
  public init(status: JSONValue) {
    let code = status["code"]?.int64 ?? 0
    self.code = (400...599).contains(code) ? Int(code) : 400
    reason = status["reason"]?.string ?? ""
    message = status["message"]?.string ?? ""
    details = status["details"]?.object
  }

  /// Words the refusal of a request as Kubernetes' `admission.NewForbidden` does.
  public init(
    forbidding request: AdmissionRequest, _ text: String, reason: String = "Forbidden",
    includesCause: Bool = false
  ) {
    let (group, plural) = (request.resource.group, request.resource.plural)
    let name =
      request.name.isEmpty ? request.oldObject?["metadata"]?["name"]?.string ?? "" : request.name
    var details = JSONObject()
    details["name"] = .string(name)
    details["group"] = .string(group)
    details["kind"] = .string(plural)
    if includesCause { details["causes"] = [["message": .string(text)]] }
    code = Self.codes[reason] ?? 422
    self.reason = reason
    let resource = group.isEmpty ? plural : "\(plural).\(group)"
    message = "\(resource)\(name.isEmpty ? "" : " \"\(name)\"") is forbidden: \(text)"
    self.details = details
  }

  private static let codes = ["Unauthorized": 401, "Forbidden": 403, "RequestEntityTooLarge": 413]

  public static func internalError(_ text: String) -> Denial {
    Denial(status: [
      "code": 500, "reason": "InternalError",
      "message": .string("Internal error occurred: \(text)"),
      "details": ["causes": [["message": .string(text)]]],
    ])
  }
}

public import JSON
import Objects

/// The Status with which a webhook or policy rejects a request.
public struct AdmissionDenial: Error, Hashable, Sendable {
  /// The HTTP status code, from 400 to 599.
  public let code: Int
  /// A meta/v1 StatusReason, or empty.
  public let reason: String
  public let message: String
  /// A meta/v1 StatusDetails.
  public let details: JSONObject?

  /// A code that is not an error code becomes 400.
  public init(status: JSONValue) {
    let code = status["code"]?.int64 ?? 0
    self.code = (400...599).contains(code) ? Int(code) : 400
    reason = status["reason"]?.string ?? ""
    message = status["message"]?.string ?? ""
    details = status["details"]?.object
  }

  /// Formats the rejection of a request like Kubernetes' `admission.NewForbidden`.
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

  public static func internalError(_ text: String) -> AdmissionDenial {
    AdmissionDenial(status: [
      "code": 500, "reason": "InternalError",
      "message": .string("Internal error occurred: \(text)"),
      "details": ["causes": [["message": .string(text)]]],
    ])
  }
}

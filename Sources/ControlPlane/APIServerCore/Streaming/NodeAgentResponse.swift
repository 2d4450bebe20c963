public import Base
public import HTTP

/// Relays a log from a node agent, and converts the agent's errors to a Status.
public struct NodeAgentResponse: UpstreamResponseConverter {
  /// The maximum size of an error body that is retained.
  private static let errorBodyBytesMax = 50_000

  private let request: NodeAgentRequest
  private var errorStatus: StatusCode?
  private var errorBody: [UInt8] = []

  public init(to request: NodeAgentRequest) {
    self.request = request
  }

  public mutating func receiveHead(_ status: StatusCode, _ fields: HeaderFields) -> [ResponsePart] {
    guard (200...206).contains(status.rawValue) else {
      errorStatus = status
      return []
    }
    var responseFields: HeaderFields = ["cache-control": "no-cache, private"]
    if let type = fields["content-type"] { responseFields.append("content-type", type) }
    return [.head(status, responseFields)]
  }

  public mutating func receiveBody(_ bytes: Bytes) -> [ResponsePart] {
    guard errorStatus != nil else { return [.body(bytes, isLast: false)] }
    errorBody += bytes.prefix(min(Self.errorBodyBytesMax - errorBody.count, bytes.count)).array
    return []
  }

  public func receiveEnd() -> [ResponsePart] {
    guard let errorStatus else { return [.body(Bytes(), isLast: true)] }
    return [.complete(Self.status(errorStatus, Bytes(errorBody).text).response)]
  }

  /// Formats the error like kube-apiserver's transport: `Get "https://...": dial tcp ...`.
  public func failureResponse(_ reason: String) -> APIResponse {
    let method = request.method.prefix(1) + request.method.dropFirst().lowercased()
    let host = request.address.contains(":") ? "[\(request.address)]" : request.address
    let url = "https://\(host):\(request.port)\(request.target)"
    return APIStatus(500, "", "\(method) \"\(url)\": \(reason)").response
  }

  /// Converts a node agent's error as kube-apiserver does (registry GenericHttpResponseChecker).
  private static func status(_ code: StatusCode, _ errorBody: String) -> APIStatus {
    switch code {
    case .badRequest: .badRequest(errorBody)
    case .internalServerError: .internalError(errorBody)
    case .notFound:
      APIStatus(
        404, "NotFound", "the server could not find the requested resource: \(errorBody)",
        APIStatus.Details())
    default:
      APIStatus(
        Int(code.rawValue), "",
        "the node agent responded with status \(code.rawValue): \(errorBody)", APIStatus.Details())
    }
  }
}

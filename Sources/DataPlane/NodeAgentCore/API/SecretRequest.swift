public import Base
import JSON
public import Objects

/// A request for the Secret that a CSI volume refers to.
public struct SecretRequest: Sendable {
  private let key: ObjectKey

  public init(_ key: ObjectKey) {
    self.key = key
  }

  public var call: APIServerRequest {
    APIServerRequest(
      method: "GET", path: APIServerRequest.namespacedPath(in: key.namespace, "secrets", key.name),
      contentType: "application/json", body: Bytes())
  }

  public func parseResponse(status: Int, body: Bytes) -> Result<
    [String: String], HostOperationError
  > {
    let response = try? JSONValue(parsing: body)
    guard status == 200, let response else {
      let reason = response?["message"]?.string ?? "the API server returned status \(status)"
      return .failure(makeFetchFailure(reason))
    }
    let data = CoreV1.Secret(value: response).data.dictionary
    return .success(data.compactMapValues { Base64.decode($0)?.text })
  }

  public func makeFetchFailure(_ reason: String) -> HostOperationError {
    HostOperationError("failed to read the Secret \(key.namespace)/\(key.name): \(reason)")
  }
}

public import Base
import JSON

extension PodTokenRequest {
  public var call: APIServerRequest {
    let owner: JSONValue = [
      "apiVersion": "v1", "kind": "Pod", "name": .string(pod.name), "uid": .string(pod.uid),
    ]
    let spec: JSONValue = [
      "audiences": .array(audience.isEmpty ? [] : [.string(audience)]),
      "expirationSeconds": .number(JSONNumber(expirationSeconds)), "boundObjectRef": owner,
    ]
    return .create(
      ["apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": spec],
      at: APIServerRequest.namespacedPath(in: pod.namespace, "serviceaccounts", account, "token"))
  }

  public func parseResponse(status: Int, body: Bytes) -> Result<IssuedToken, HostOperationError> {
    guard let response = try? JSONValue(parsing: body) else {
      return .failure(
        makeFetchFailure("the API server returned status \(status) with invalid JSON"))
    }
    guard let text = response["status"]?["token"]?.string, !text.isEmpty,
      let expiry = response["status"]?["expirationTimestamp"]?.string.flatMap(
        WallTime.init(rfc3339:))
    else {
      let reason =
        response["message"]?.string ?? "the API server returned status \(status) without a token"
      return .failure(makeFetchFailure(reason))
    }
    return .success(IssuedToken(text: text, expiry: expiry))
  }

  public func makeFetchFailure(_ reason: String) -> HostOperationError {
    HostOperationError("failed to fetch token for service account \"\(account)\": \(reason)")
  }
}

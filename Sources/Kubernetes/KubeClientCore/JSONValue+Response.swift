public import Base
public import JSON

extension JSONValue {
  /// Reads an API server's answer. Fails for a status other than 2xx, and for a body that is no
  /// JSON.
  public init(response body: Bytes, status: Int) throws(APIFailure) {
    guard (200..<300).contains(status) else { throw APIFailure(status: status, body: body) }
    do {
      try self.init(parsing: body)
    } catch {
      throw APIFailure("the API server's response is not valid JSON: \(error)", status: status)
    }
  }
}

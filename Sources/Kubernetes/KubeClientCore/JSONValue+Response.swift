public import Base
public import JSON

extension JSONValue {
  /// Parses an API server response. Throws if the status is not 2xx or the body is not valid JSON.
  public init(response body: Bytes, status: Int) throws(APIFailure) {
    guard (200..<300).contains(status) else { throw APIFailure(status: status, body: body) }
    do {
      try self.init(parsing: body)
    } catch {
      throw APIFailure("the API server's response is not valid JSON: \(error)", status: status)
    }
  }
}

/// A GET request for something that cannot be watched, such as a log or the result of a query.
public struct APIQuery: Hashable, Sendable {
  /// The caller's name for the query, by which it identifies the response.
  public let key: String
  public let path: String
  public let timeout: Duration

  public init(key: String, path: String, timeout: Duration = .seconds(5)) {
    self.key = key
    self.path = path
    self.timeout = timeout
  }
}

/// A failed kernel operation of the proxy. The description contains the operation and the cause.
public struct ProxyFailure: Error, Equatable, CustomStringConvertible {
  public let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// Runs `body`, and turns its error into "cannot `action`: reason".
func mapErrorToProxyFailure<Value: ~Copyable>(
  to action: @autoclosure () -> String, _ body: () throws -> Value
) throws(ProxyFailure) -> Value {
  do {
    return try body()
  } catch {
    throw ProxyFailure("cannot \(action()): \(error)")
  }
}

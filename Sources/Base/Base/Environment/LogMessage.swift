/// A log message that a state machine returns for its caller to write. No logic depends on it.
public struct LogMessage: Hashable, Sendable {
  public var isWarning: Bool
  public var text: String
  /// The structured fields as name and value pairs, in order.
  public var fields: [[String]]

  public init(isWarning: Bool = false, text: String, fields: [[String]] = []) {
    self.isWarning = isWarning
    self.text = text
    self.fields = fields
  }
}

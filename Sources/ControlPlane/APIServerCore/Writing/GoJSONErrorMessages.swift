import Base
import JSON

/// The error messages of Go's encoding/json, which users know from Kubernetes.
enum GoJSONErrorMessages {
  /// Returns Go's message for invalid JSON, or this parser's message if Go would accept the text.
  static func message(of error: JSONError, in body: Bytes) -> String {
    GoJSONSyntaxChecker.errorMessage(of: body) ?? "\(error)"
  }
}

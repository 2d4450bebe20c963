import JSON

/// A validation error for one field (apimachinery field.Error).
public struct FieldError: Hashable, Sendable {
  /// The field path, such as `spec.template.spec.containers[0].name`.
  public var path: String
  public var type: ErrorType
  /// The invalid value, as Kubernetes prints it, or nil if the error type does not print one.
  public var value: String?
  public var detail: String

  /// The maximum size of `value` and of `detail`, in bytes.
  public static let textBytesMax = 8192

  public enum ErrorType: String, Sendable {
    case required = "Required value"
    case invalid = "Invalid value"
    case unsupported = "Unsupported value"
    case duplicate = "Duplicate value"
    case forbidden = "Forbidden"
    case tooLong = "Too long"
    case tooMany = "Too many"
    case typeInvalid = "Invalid value type"
    case notFound = "Not found"
    case internalError = "Internal error"
  }

  /// Long strings are truncated, because hundreds of errors can quote the same input.
  public init(path: String, type: ErrorType, value: String? = nil, detail: String = "") {
    self.path = path.truncated(bytesMax: 4096)
    self.type = type
    self.value = value?.truncated(bytesMax: Self.textBytesMax)
    self.detail = detail.truncated(bytesMax: Self.textBytesMax)
  }
}

extension FieldError: CustomStringConvertible {
  /// `spec.replicas: Invalid value: -1: must be greater than or equal to 0`
  public var description: String { path.isEmpty ? message : "\(path): \(message)" }

  public var message: String {
    // Kubernetes prints both types the same way.
    var text = (type == .typeInvalid ? .invalid : type).rawValue
    if let value { text += ": \(value)" }
    return detail.isEmpty ? text : "\(text): \(detail)"
  }
}

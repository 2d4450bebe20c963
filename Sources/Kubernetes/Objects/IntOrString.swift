public import JSON

/// An integer or a string (apimachinery intstr.IntOrString), such as a port number or name, or a
/// count or percentage.
public enum IntOrString: Hashable, Sendable {
  case int(Int32)
  case string(String)

  /// Returns nil unless the value is a string or a 32-bit integer.
  public init?(json: JSONValue?) {
    switch json {
    case .string(let text): self = .string(text)
    case .number(let number):
      guard let integer = number.int64.flatMap(Int32.init(exactly:)) else { return nil }
      self = .int(integer)
    case .null, .bool, .array, .object, nil: return nil
    }
  }

  public var json: JSONValue {
    switch self {
    case .int(let number): .number(JSONNumber(Int64(number)))
    case .string(let text): .string(text)
    }
  }

  /// The number in a percentage such as `25%`, or nil for any other value.
  public var percent: Int64? {
    guard case .string(let text) = self, text.utf8.last == UInt8(ascii: "%") else { return nil }
    return Int64(text.dropLast())
  }

  public enum Rounding: Hashable, Sendable { case up, down }

  /// Returns the integer, or the percentage of `total` (intstr.GetScaledValueFromIntOrPercent).
  /// Returns nil for any other string and on overflow. Kubernetes rounds maxSurge up and
  /// maxUnavailable down.
  public func resolvedValue(of total: Int64, rounding: Rounding) -> Int64? {
    if case .int(let number) = self { return Int64(number) }
    guard let percent else { return nil }
    let (product, overflow) = percent.multipliedReportingOverflow(by: total)
    guard !overflow else { return nil }
    let (quotient, remainder) = product.quotientAndRemainder(dividingBy: 100)
    switch rounding {
    case .up: return quotient + (remainder > 0 ? 1 : 0)
    case .down: return quotient - (remainder < 0 ? 1 : 0)
    }
  }
}

extension IntOrString: CustomStringConvertible {
  public var description: String {
    switch self {
    case .int(let number): "\(number)"
    case .string(let text): text
    }
  }
}

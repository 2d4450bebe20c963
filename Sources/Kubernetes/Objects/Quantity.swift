import Base
public import JSON

/// An amount of a resource (apimachinery resource.Quantity): a number and a decimal (`n u m k M G T
/// P E`), binary (`Ki Mi Gi Ti Pi Ei`) or exponent (`e3`) suffix. It is exact to one billionth;
/// finer values round away from zero, as in Kubernetes.
public struct Quantity: Sendable {
  /// The value in billionths.
  private let nanos: Int128
  public let format: Format

  /// The suffix style with which a quantity is printed.
  public enum Format: Hashable, Sendable {
    case decimalSI
    case binarySI
    case decimalExponent
  }

  private static let nanosPerUnit: Int128 = 1_000_000_000
  private static let nanosPerMilli: Int128 = 1_000_000

  public static let zero = Quantity(nanos: 0, format: .decimalSI)

  private init(nanos: Int128, format: Format) {
    self.nanos = nanos
    self.format = format
  }

  public init(_ units: Int64, format: Format = .decimalSI) {
    self.init(nanos: Int128(units) * Self.nanosPerUnit, format: format)
  }

  public init(milli: Int64) {
    self.init(nanos: Int128(milli) * Self.nanosPerMilli, format: .decimalSI)
  }

  public init(nano: Int64) {
    self.init(nanos: Int128(nano), format: .decimalSI)
  }

  /// Returns nil if the text is invalid or the value exceeds 10^29. A binary value is capped at
  /// 2^63 - 1, as in Kubernetes.
  public init?(_ text: String) {
    guard let parts = QuantityTextParts(text), let magnitude = parts.nanos else { return nil }
    let isTiny = magnitude > 0 && magnitude < Self.nanosPerUnit
    self.init(
      nanos: parts.isNegative ? -magnitude : magnitude,
      format: parts.format == .binarySI && isTiny ? .decimalSI : parts.format)
  }

  /// Accepts a string or a number, as the API does. Returns nil for other values.
  public init?(json: JSONValue?) {
    switch json {
    case .string(let text): self.init(text)
    case .number(let number): self.init(number.text)
    case .null, .bool, .array, .object, nil: return nil
    }
  }

  /// The value in units, rounded away from zero and clamped to Int64.
  public var value: Int64 { dividedAwayFromZero(by: Self.nanosPerUnit) }

  /// The value in thousandths, rounded away from zero and clamped to Int64.
  public var milliValue: Int64 { dividedAwayFromZero(by: Self.nanosPerMilli) }

  /// The value in billionths, clamped to Int64.
  public var nanoValue: Int64 { Int64(clamping: nanos) }

  /// The value in billionths as decimal digits, which is the same for equal quantities.
  var plainText: String { String(nanos) }

  public var isZero: Bool { nanos == 0 }
  public var isNegative: Bool { nanos < 0 }

  public var isInteger: Bool { nanos % Self.nanosPerUnit == 0 }

  /// The value rounded away from zero to thousandths, as Kubernetes stores pod requests.
  public var roundedToMilli: Quantity {
    guard nanos % Self.nanosPerMilli != 0 else { return self }
    let milli = nanos / Self.nanosPerMilli + nanos.signum()
    let (rounded, overflow) = milli.multipliedReportingOverflow(by: Self.nanosPerMilli)
    return overflow ? self : Quantity(nanos: rounded, format: format)
  }

  /// Returns the sum, or nil on overflow. It has the format of this quantity, unless this is zero.
  public func adding(_ other: Quantity) -> Quantity? {
    let (sum, overflow) = nanos.addingReportingOverflow(other.nanos)
    guard !overflow else { return nil }
    return Quantity(nanos: sum, format: isZero ? other.format : format)
  }

  public func subtracting(_ other: Quantity) -> Quantity? {
    let (difference, overflow) = nanos.subtractingReportingOverflow(other.nanos)
    guard !overflow else { return nil }
    return Quantity(nanos: difference, format: isZero ? other.format : format)
  }

  private func dividedAwayFromZero(by divisor: Int128) -> Int64 {
    Int64(clamping: nanos / divisor + (nanos % divisor).signum())
  }
}

/// Quantities are compared by value: `1024Mi` equals `1Gi`.
extension Quantity: Hashable, Comparable {
  public static func == (left: Quantity, right: Quantity) -> Bool { left.nanos == right.nanos }
  public static func < (left: Quantity, right: Quantity) -> Bool { left.nanos < right.nanos }
  public func hash(into hasher: inout Hasher) { hasher.combine(nanos) }
}

// MARK: - Printing

extension Quantity: CustomStringConvertible {
  /// The canonical form: no fraction, the largest suffix that keeps the value exact.
  public var description: String {
    guard nanos != 0 else { return "0" }
    let sign = nanos < 0 ? "-" : ""
    let isBinary = format == .binarySI && isInteger && nanos.magnitude >= 1024 * 1_000_000_000
    return sign + (isBinary ? binaryText : decimalText)
  }

  private var binaryText: String {
    var units = nanos.magnitude / 1_000_000_000
    var power = 0
    while power < 6, units % 1024 == 0 {
      units /= 1024
      power += 1
    }
    return "\(units)" + ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"][power]
  }

  private var decimalText: String {
    var mantissa = nanos.magnitude
    var exponent = -9
    while mantissa % 1000 == 0, exponent < 18 {
      mantissa /= 1000
      exponent += 3
    }
    guard format == .decimalExponent else {
      return "\(mantissa)" + ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"][exponent / 3 + 3]
    }
    while mantissa % 1000 == 0 {
      mantissa /= 1000
      exponent += 3
    }
    return exponent == 0 ? "\(mantissa)" : "\(mantissa)e\(exponent)"
  }
}

// MARK: - Parsing

/// The parts of a quantity's text.
private struct QuantityTextParts {
  var isNegative = false
  /// The digits without the point.
  var mantissa: Int128 = 0
  var fractionDigits = 0
  var format = Quantity.Format.decimalSI
  /// The power of ten, or of 1024 for a binary quantity.
  var exponent = 0

  /// Beyond this range, every value either overflows or rounds to the smallest value.
  private static let exponents = -100...100

  init?(_ text: String) {
    let bytes = Array(text.utf8)
    var offset = 0
    if let sign = bytes.first, sign == UInt8(ascii: "-") || sign == UInt8(ascii: "+") {
      isNegative = sign == UInt8(ascii: "-")
      offset = 1
    }
    var digits = 0
    var seenPoint = false
    while offset < bytes.count {
      let byte = bytes[offset]
      if byte == UInt8(ascii: "."), !seenPoint {
        seenPoint = true
      } else if byte.isDigit {
        let (product, overflow) = mantissa.multipliedReportingOverflow(by: 10)
        let (sum, sumOverflow) = product.addingReportingOverflow(Int128(byte - UInt8(ascii: "0")))
        guard !overflow, !sumOverflow else { return nil }
        mantissa = sum
        digits += 1
        fractionDigits += seenPoint ? 1 : 0
      } else {
        break
      }
      offset += 1
    }
    guard digits > 0, readSuffix(bytes[offset...]) else { return nil }
  }

  private mutating func readSuffix(_ bytes: ArraySlice<UInt8>) -> Bool {
    let suffix = String(decoding: bytes, as: UTF8.self)
    switch suffix {
    case "": return true
    case "n": exponent = -9
    case "u": exponent = -6
    case "m": exponent = -3
    case "k": exponent = 3
    case "M": exponent = 6
    case "G": exponent = 9
    case "T": exponent = 12
    case "P": exponent = 15
    case "E": exponent = 18
    case "Ki": (format, exponent) = (.binarySI, 1)
    case "Mi": (format, exponent) = (.binarySI, 2)
    case "Gi": (format, exponent) = (.binarySI, 3)
    case "Ti": (format, exponent) = (.binarySI, 4)
    case "Pi": (format, exponent) = (.binarySI, 5)
    case "Ei": (format, exponent) = (.binarySI, 6)
    default:
      guard let letter = suffix.utf8.first, letter | 0x20 == UInt8(ascii: "e"),
        let power = Int(suffix.dropFirst())
      else { return false }
      format = .decimalExponent
      exponent = min(max(power, Self.exponents.lowerBound), Self.exponents.upperBound)
    }
    return true
  }

  /// The magnitude in billionths, rounded up, or nil on overflow.
  var nanos: Int128? {
    guard mantissa != 0 else { return 0 }
    var value = mantissa
    var power = 9 - fractionDigits
    if format == .binarySI {
      let (product, overflow) = value.multipliedReportingOverflow(by: Int128(1) << (10 * exponent))
      if overflow { return fractionDigits == 0 ? Self.binaryMax : nil }
      value = product
    } else {
      power += exponent
    }
    var isInexact = false
    while power < 0, value != 0 {
      isInexact = isInexact || value % 10 != 0
      value /= 10
      power += 1
    }
    value += isInexact ? 1 : 0
    while power > 0 {
      let (product, overflow) = value.multipliedReportingOverflow(by: 10)
      if overflow { return format == .binarySI ? Self.binaryMax : nil }
      value = product
      power -= 1
    }
    return format == .binarySI ? min(value, Self.binaryMax) : value
  }

  private static let binaryMax = Int128(Int64.max) * 1_000_000_000
}

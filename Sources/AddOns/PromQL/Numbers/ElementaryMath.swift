/// The elementary mathematical functions, for a module that may not import the C library.
///
/// The Swift standard library has the first six as compiler intrinsics. The others are derived from
/// them by identities that lose no precision near zero. Special cases follow IEEE 754 section
/// 9.2.1.
enum ElementaryMath {
  static func exp(_ x: Double) -> Double { _exp(x) }
  static func log(_ x: Double) -> Double { _log(x) }
  static func log2(_ x: Double) -> Double { _log2(x) }
  static func log10(_ x: Double) -> Double { _log10(x) }
  static func sin(_ x: Double) -> Double { _sin(x) }
  static func cos(_ x: Double) -> Double { _cos(x) }

  /// Integer powers are computed by repeated squaring, so that `1024 ^ 3` is exact.
  static func pow(_ base: Double, _ exponent: Double) -> Double {
    if exponent == 0 || base == 1 || (base == -1 && exponent.isInfinite) { return 1 }
    guard let integerPart = UInt64(exactly: exponent.magnitude.rounded(.down)) else {
      return exp(exponent * log(base.magnitude))
    }
    let fraction = exponent.magnitude - Double(integerPart)
    var (result, square, bits) = (1.0, base, integerPart)
    if fraction != 0 {
      if base == 0 || base.isInfinite { square = base.magnitude }
      result = fraction == 0.5 ? square.squareRoot() : exp(fraction * log(square))
    }
    while bits > 0 {
      if bits & 1 == 1 { result *= square }
      square *= square
      bits >>= 1
    }
    return exponent < 0 ? 1 / result : result
  }

  static func tan(_ x: Double) -> Double { sin(x) / cos(x) }
  static func asin(_ x: Double) -> Double { atan2(x, sqrtOneMinusSquare(x)) }
  static func acos(_ x: Double) -> Double { atan2(sqrtOneMinusSquare(x), x) }

  /// Solves tan(angle) = x by Newton's method, which triples the correct digits in each iteration.
  static func atan(_ x: Double) -> Double {
    if x.magnitude > 1 { return Double(signOf: x, magnitudeOf: .pi / 2) - atan(1 / x) }
    var angle = x
    for _ in 0..<4 {
      let (sine, cosine) = (sin(angle), cos(angle))
      angle -= (sine - x * cosine) / (cosine + x * sine)
    }
    return angle
  }

  static func atan2(_ y: Double, _ x: Double) -> Double {
    if x.isNaN { return x }
    let slope = y == 0 ? 0 : x.magnitude == y.magnitude ? 1 : (y / x).magnitude
    return Double(signOf: y, magnitudeOf: x.sign == .minus ? .pi - atan(slope) : atan(slope))
  }

  static func sinh(_ x: Double) -> Double { tanh(x) * cosh(x) }
  static func cosh(_ x: Double) -> Double { (exp(x) + exp(-x)) / 2 }

  static func tanh(_ x: Double) -> Double {
    let fall = expMinusOne(-2 * x.magnitude)
    return Double(signOf: x, magnitudeOf: fall / (fall + 2))
  }

  static func asinh(_ x: Double) -> Double {
    let (size, square) = (x.magnitude, x * x)
    guard square.isFinite else { return Double(signOf: x, magnitudeOf: log(size) + log(2)) }
    let root = (1 + square).squareRoot()
    return Double(signOf: x, magnitudeOf: logOfOnePlus(size + square / (1 + root)))
  }

  static func acosh(_ x: Double) -> Double { asinh((x - 1).squareRoot() * (x + 1).squareRoot()) }
  static func atanh(_ x: Double) -> Double { (logOfOnePlus(x) - logOfOnePlus(-x)) / 2 }

  private static func sqrtOneMinusSquare(_ x: Double) -> Double { ((1 - x) * (1 + x)).squareRoot() }

  /// Returns log(1 + x). The factor `x / (sum - 1)` compensates for the rounding error of 1 + x.
  private static func logOfOnePlus(_ x: Double) -> Double {
    let sum = 1 + x
    return sum == 1 ? x : log(sum) * (x / (sum - 1))
  }

  /// Returns exp(x) - 1. The factor `x / log(power)` compensates for the rounding error of exp(x)
  /// near 1.
  private static func expMinusOne(_ x: Double) -> Double {
    let power = exp(x)
    if x.magnitude > 1 { return power - 1 }
    return power == 1 ? x : (power - 1) * (x / log(power))
  }
}

import Base
import JSON
import KubeClientCore

/// A bound that every value in a query's result must satisfy, such as `result < 0.05`.
struct SuccessCondition: Hashable {
  private let comparison: Comparison
  private let bound: Double

  private enum Comparison: String {
    case below = "<"
    case atMost = "<="
    case above = ">"
    case atLeast = ">="
    case equal = "=="
    case unequal = "!="
  }

  init(_ field: JSONField) throws(JSONFieldError) {
    let text = (field.value.string ?? "").filter { !$0.isWhitespace }
    let subject = text.hasPrefix("result[0]") ? "result[0]" : "result"
    let rest = text.dropFirst(subject.count)
    let sign = rest.prefix { "<>=!".contains($0) }
    guard text.hasPrefix(subject), let comparison = Comparison(rawValue: String(sign)),
      let bound = Double(rest.dropFirst(sign.count)), bound.isFinite
    else {
      throw field.expectationError("a single comparison with a number, such as result < 0.05")
    }
    self.comparison = comparison
    self.bound = bound
  }

  /// Evaluates the response to a Prometheus instant query. A result that is not numeric fails the
  /// condition.
  func evaluate(_ response: Result<Bytes, APIFailure>) -> GateMeasurement {
    let data: JSONValue?
    do { data = try JSONValue(response: response.get(), status: 200)["data"] } catch {
      if error.status == 404 {
        return .bad("monitoring is not enabled; run: keelson addon enable monitoring")
      }
      return .bad("the metrics query failed: \(error)")
    }
    let result = data?["result"] ?? .null
    let samples =
      data?["resultType"] == "scalar" ? [result] : (result.array ?? []).compactMap { $0["value"] }
    let values = samples.map { $0[1]?.string ?? "NaN" }
    guard let first = values.first else {
      return .bad("the query returned no data; check its labels and the gate's initialDelay")
    }
    guard let violation = values.first(where: { !isSatisfied(for: $0) }) else {
      return .good(first)
    }
    return .bad("the query returned \(violation), expected \(comparison.rawValue) \(bound)")
  }

  private func isSatisfied(for text: String) -> Bool {
    guard let value = Double(text), !value.isNaN else { return false }
    return switch comparison {
    case .below: value < bound
    case .atMost: value <= bound
    case .above: value > bound
    case .atLeast: value >= bound
    case .equal: value == bound
    case .unequal: value != bound
    }
  }
}

import Base
import Regex

extension FunctionLibrary {
  mutating func addRegexFunctions() {
    for name in ["matches", ".matches"] {
      addRegexFunction(name, .bool) { .bool($0.matches(in: $1.bytesValue(0))) }
    }
    addRegexFunction(".find", .string) { pattern, arguments in
      .string(
        arguments.bytesValue(0)[
          pattern.matchRanges(in: arguments.bytesValue(0), limit: 1).first ?? 0..<0])
    }
    for extraParameters in [[], [CELType.int]] {
      addRegexFunction(".findAll", extraParameters: extraParameters, .list(.string)) {
        pattern, arguments in
        let limit =
          extraParameters.isEmpty || arguments.intValue(2) < 0 ? .max : Int(arguments.intValue(2))
        return Value(
          pattern.matchRanges(in: arguments.bytesValue(0), limit: limit).map {
            .string(arguments.bytesValue(0)[$0])
          })
      }
    }
  }

  /// A constant pattern is compiled only once.
  private mutating func addRegexFunction(
    _ name: String, extraParameters: [CELType] = [], _ result: CELType,
    _ search: @escaping @Sendable (Pattern, Arguments) -> Value
  ) {
    let compile: @Sendable (Value) throws(CELRuntimeError) -> Pattern = {
      text throws(CELRuntimeError) in
      do throws(PatternError) {
        return try Pattern(text.plainText)
      } catch {
        throw .failed(error.description)
      }
    }
    var overload = Overload(
      parameters: [.string, .string] + extraParameters, result: result,
      cost: { EvaluationCost.ofTraversal(over: $0[0] + 1) * ($0[1] / 4).rounded(.up) },
      resultSize: .atMost { $0[0] }
    ) { arguments throws(CELRuntimeError) in search(try compile(arguments[1]), arguments) }
    overload.specializer = .init(
      argument: 1, errorMessage: "invalid \(name.drop { $0 == "." }) argument"
    ) { constant throws(CELRuntimeError) in
      let pattern = try compile(constant)
      return { search(pattern, $0) }
    }
    addOverload(name, overload)
  }
}

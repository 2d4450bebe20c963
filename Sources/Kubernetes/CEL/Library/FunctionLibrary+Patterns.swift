import Base
import Regex

extension FunctionLibrary {
  mutating func addRegexFunctions() {
    for name in ["matches", ".matches"] {
      addRegexFunction(name, .bool) { .bool($0.matches(in: $1.bytesValue(0))) }
    }
    addRegexFunction(".find", .string) { pattern, arguments in
      let text = arguments.bytesValue(0)
      return .string(text[pattern.matchRanges(in: text, limit: 1).first ?? 0..<0])
    }
    for extraParameters in [[], [CELType.int]] {
      addRegexFunction(".findAll", extraParameters: extraParameters, .list(.string)) {
        pattern, arguments in
        let (text, limit) = (arguments.bytesValue(0), arguments.limitOrMax(2))
        return Value(pattern.matchRanges(in: text, limit: limit).map { .string(text[$0]) })
      }
    }
  }

  /// Adds a function that takes a string and a pattern. A constant pattern is compiled only once.
  private mutating func addRegexFunction(
    _ name: String, extraParameters: [CELType] = [], _ result: CELType,
    _ search: @escaping @Sendable (Pattern, FunctionArguments) -> Value
  ) {
    let compile: @Sendable (Value) throws(CELRuntimeError) -> Pattern = {
      text throws(CELRuntimeError) in
      do throws(PatternError) {
        return try Pattern(text.plainText)
      } catch {
        throw .failed(error.description)
      }
    }
    let specializer = Overload.ConstantArgumentOptimizer(
      argument: 1, errorMessage: "invalid \(name.drop { $0 == "." }) argument"
    ) { constant throws(CELRuntimeError) in
      let pattern = try compile(constant)
      return { search(pattern, $0) }
    }
    addFunction(
      name, [.string, .string] + extraParameters, result,
      cost: { EvaluationCost.ofTraversal(over: $0[0] + 1) * ($0[1] / 4).rounded(.up) },
      resultSize: .atMost { $0[0] }, specializer: specializer
    ) { arguments throws(CELRuntimeError) in search(try compile(arguments[1]), arguments) }
  }
}

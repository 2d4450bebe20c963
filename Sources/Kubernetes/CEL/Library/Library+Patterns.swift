import Base
import Regex

extension Library {
  /// Adds `matches`, `find` and `findAll`.
  mutating func addPatterns() {
    for name in ["matches", ".matches"] {
      addSearch(name, .bool) { .bool($0.matches(in: $1.bytes(0))) }
    }
    addSearch(".find", .string) { pattern, arguments in
      .string(arguments.bytes(0)[pattern.ranges(in: arguments.bytes(0), limit: 1).first ?? 0..<0])
    }
    for more in [[], [ValueType.int]] {
      addSearch(".findAll", more: more, .list(.string)) { pattern, arguments in
        let limit = more.isEmpty || arguments.int(2) < 0 ? .max : Int(arguments.int(2))
        return Value(
          pattern.ranges(in: arguments.bytes(0), limit: limit).map {
            .string(arguments.bytes(0)[$0])
          })
      }
    }
  }

  /// A constant pattern is compiled once.
  private mutating func addSearch(
    _ name: String, more: [ValueType] = [], _ result: ValueType,
    _ search: @escaping @Sendable (Pattern, Arguments) -> Value
  ) {
    let compile: @Sendable (Value) throws(EvaluationError) -> Pattern = {
      text throws(EvaluationError) in
      do throws(PatternError) {
        return try Pattern(text.plainText)
      } catch {
        throw .failed(error.description)
      }
    }
    var overload = Overload(
      parameters: [.string, .string] + more, result: result,
      cost: { Cost.ofPass(over: $0[0] + 1) * ($0[1] / 4).rounded(.up) },
      growth: .atMost { $0[0] }
    ) { arguments throws(EvaluationError) in search(try compile(arguments[1]), arguments) }
    overload.preparation = .init(
      argument: 1, refusal: "invalid \(name.drop { $0 == "." }) argument"
    ) {
      constant throws(EvaluationError) in
      let pattern = try compile(constant)
      return { search(pattern, $0) }
    }
    add(name, overload)
  }
}

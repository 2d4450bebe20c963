import Base
import CEL
import Foundation
import Testing

@Suite struct `CEL expressions` {
  private let object = CELType.object(name: "Spec", fields: ["a": .int, "names": .list(.string)])

  private func compileError(_ text: String, self type: CELType = .int) -> String {
    #expect(throws: CompileError.self) { try CEL.CELExpression(text, variables: ["self": type]) }?
      .description ?? ""
  }

  private func result(_ text: String) throws -> String {
    try evaluate(CEL.CELExpression(text)).plainText
  }

  /// The messages were recorded from Kubernetes 1.33, for rules of a CustomResourceDefinition.
  @Test func `compile errors match Kubernetes and mark the error position`() {
    #expect(
      compileError("self.foo > 1")
        == "ERROR: <input>:1:5: type 'int' does not support field selection\n | self.foo > 1\n | ....^"
    )
    #expect(
      compileError("foo(self)").hasPrefix(
        "ERROR: <input>:1:4: undeclared reference to 'foo' (in container '')\n"))
    #expect(
      compileError("self in [1, \"a\"]").hasPrefix(
        "ERROR: <input>:1:13: expected type 'int' but found 'string'\n"))
    #expect(
      compileError("has(self.c)", self: object).hasPrefix(
        "ERROR: <input>:1:4: undefined field 'c'\n"))
    #expect(
      compileError("self.`a-b` > 1", self: object).hasPrefix(
        "ERROR: <input>:1:6: unsupported syntax: '`'\n"))
    #expect(
      compileError("self.c-b > 1", self: object)
        == "ERROR: <input>:1:5: undefined field 'c'\n | self.c-b > 1\n | ....^\n"
        + "ERROR: <input>:1:8: undeclared reference to 'b' (in container '')\n | self.c-b > 1\n | .......^"
    )
    #expect(
      compileError("self > 1 &&\n  (self <").hasPrefix(
        "ERROR: <input>:2:10: Syntax error: mismatched input '<EOF>'"))
  }

  /// The precedence of versions is from section 11 of the Semantic Versioning specification.
  @Test(arguments: [
    "isSemver('1.0.0') && !isSemver('1.0') && !isSemver('01.0.0') && isSemver('v1.0', true)",
    "semver('1.0.0-alpha.1').isLessThan(semver('1.0.0-alpha.beta'))",
    "semver('1.0.0-beta.11').isGreaterThan(semver('1.0.0-beta.2'))",
    "semver('1.0.0-rc.1').compareTo(semver('1.0.0')) == -1 && semver('1.2.3').minor() == 2",
    "[1, 2, 3, 4].slice(1, 3) == [2, 3] && [[1], [2, 3]].flatten() == [1, 2, 3]",
    "[3, 1, 3].distinct().sort() == [1, 3] && lists.range(3).reverse() == [2, 1, 0]",
    "['aa', 'b'].sortBy(e, size(e)) == ['b', 'aa']",
  ])
  func `an expression can compare versions and transform lists`(text: String) throws {
    #expect(try result(text) == "true")
  }

  @Test func `an expression reports its type and the variables that it reads`() throws {
    let variables = ["self": object, "oldSelf": object]
    let expression = try CEL.CELExpression(
      "self.names.map(oldSelf, size(oldSelf))", variables: variables)
    #expect(expression.type == .list(.int) && expression.variables == ["self"])
  }

  /// The expected results are those of printf in C and Go.
  @Test(arguments: [
    ("'%.0f %.0f %.1f %.2f'.format([0.5, 1.5, 0.25, 2.675])", "0 2 0.2 2.67"),
    ("'%.2f %f %.1f'.format([99.999, -1e-9, 1e22])", "100.00 -0.000000 10000000000000000000000.0"),
    (
      "[1e5, 1e6, 123456789.0, 0.0001, 0.00001234, 5e-324, 0.0].map(x, string(x)).join(' ')",
      "100000 1e+06 1.23456789e+08 0.0001 1.234e-05 5e-324 0"
    ),
  ])
  func `doubles are formatted as printf formats them`(text: String, expected: String) throws {
    #expect(try result(text) == expected)
  }

  /// Kubernetes was recorded to abort this rule for a list of 400, at its budget of one million.
  @Test func `evaluation stops when the cost budget is exceeded, even inside a logical OR`() throws
  {
    let rule = try CEL.CELExpression(
      "self.all(x, self.all(y, x + y > 0)) || true", variables: ["self": .list(.int)])
    func list(_ count: Int) -> [String: Value] {
      ["self": Value(Array(repeating: .int(1), count: count))]
    }
    #expect(throws: CELRuntimeError.overBudget) { try evaluate(rule, list(400)) }
    #expect(try evaluate(rule, list(300)).equals(.bool(true)))
  }

  @Test(arguments: [
    "x + x", "[x, x]", "{1: x, 2: x}.size() > 0 ? x + x : x", "x.replace('', x)", "[x, x].join(x)",
  ])
  func `repeatedly doubling a value exceeds the budget`(step: String) throws {
    let chain = "[dyn('aaaa')]" + String(repeating: ".map(x, dyn(\(step)))", count: 60)
    #expect(throws: CELRuntimeError.overBudget) {
      try evaluate(CEL.CELExpression(chain + ".all(x, x == x)"))
    }
  }

  /// Kubernetes was recorded to estimate the first rule at 2.4 times ten million for 200,000
  /// strings.
  @Test func `the cost estimate depends on the size bounds of the variables`() throws {
    let contains = try CEL.CELExpression("self.contains('a')", variables: ["self": .string])
    #expect(
      contains.estimatedCost(within: ["self": SizeBound(count: 1200)]) * 200_000 == 24_200_000)
    let all = try CEL.CELExpression(
      "self.names.all(name, name.matches('^a+$'))", variables: ["self": object])
    let bound = SizeBound(fields: ["names": SizeBound(count: 10, item: SizeBound(count: 99))])
    var budget = all.estimatedCost(within: ["self": bound])
    let names = Value(Array(repeating: Value(String(repeating: "a", count: 99)), count: 10))
    #expect(
      try all.evaluate(["self": .map(ValueMap(fields: [("names", names)]))], budget: &budget)
        .equals(.bool(true)))
    #expect(budget == 0 && all.estimatedCost(within: [:]) == .max)
  }

  @Test func `an expression may be long but not deeply nested`() throws {
    #expect(try result(Array(repeating: "1 > 2", count: 5000).joined(separator: " || ")) == "false")
    #expect(
      try result(
        String(repeating: "[", count: 98) + "1" + String(repeating: "]", count: 98) + ".size()")
        == "1")
    for deep in [
      String(repeating: "(", count: 50_000), "1" + String(repeating: "+1", count: 40_000),
    ] {
      #expect(compileError(deep).contains("recursion limit exceeded"))
    }
    #expect(
      compileError("[1]" + String(repeating: ".map(x, {x: x})", count: 60)).contains("too large"))
  }

  @Test func `a randomly mutated expression never crashes the compiler or evaluator`() throws {
    let samples = try String(contentsOf: fixture("kubernetes.md"), encoding: .utf8).split(
      separator: "\n"
    )
    .filter { $0.hasPrefix("| `") }.map { Array($0.dropFirst(3).prefix { $0 != "`" }) }
    let characters = Array(Set(samples.joined())).sorted()
    var random = PRNG(seed: 1)
    func pick(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
    var compiled = 0
    for _ in 0..<20_000 {
      var text = samples[pick(samples.count)]
      let (position, count) = (pick(text.count), pick(2))
      text.replaceSubrange(
        position..<position + count,
        with: (0..<pick(3)).map { _ in characters[pick(characters.count)] })
      guard let expression = try? CEL.CELExpression(String(text)) else { continue }
      compiled += 1
      guard let value = try? evaluate(expression), case .bool = expression.type else { continue }
      #expect(value.typeName == "bool", "\(String(text))")
    }
    #expect(compiled > 2000)
  }
}

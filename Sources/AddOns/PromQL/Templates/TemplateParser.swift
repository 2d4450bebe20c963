import Base

/// Builds a template's syntax tree. Unknown functions and variables are detected here, before any
/// alert fires.
struct TemplateParser {
  private var rest: ArraySlice<TemplateLexer.Token>
  private var variables = ["$"] + Template.predefined.map(\.variable)

  init(_ tokens: [TemplateLexer.Token]) {
    rest = tokens[...]
  }

  mutating func parse() throws(TemplateError) -> [Template.Node] {
    let nodes = try nodes(depth: 0)
    guard rest.isEmpty else { throw unexpected }
    return nodes
  }

  /// Reads up to the template's end, or up to the keyword of an `{{ else }}` or an `{{ end }}`.
  private mutating func nodes(depth: Int) throws(TemplateError) -> [Template.Node] {
    var nodes: [Template.Node] = []
    while let token = rest.popFirst() {
      if case .text(let text) = token {
        nodes.append(.text(text))
      } else if word() == "else" || word() == "end" {
        break
      } else if let control = try control(depth: depth + 1) {
        nodes.append(control)
      } else {
        nodes.append(.action(try pipeline(depth: depth)))
      }
    }
    return nodes
  }

  /// Reads an `if`, `with` or `range` through its `{{ end }}`, if one is next.
  private mutating func control(depth: Int) throws(TemplateError) -> Template.Node? {
    guard let kind = Template.Control(rawValue: word()) else { return nil }
    rest.removeFirst()
    let outerCount = variables.count
    defer { variables.removeSubrange(outerCount...) }
    let (head, body) = (try pipeline(depth: depth), try nodes(depth: depth))
    var otherwise: [Template.Node] = []
    if consume("else") {
      // An `else if` shares the `end` of its `if`.
      if let chained = try control(depth: depth + 1) {
        return .control(kind, head, body: body, otherwise: [chained])
      }
      guard consume("}}") else { throw unexpected }
      otherwise = try nodes(depth: depth)
    }
    guard consume("end"), consume("}}") else { throw .unclosed("{{ \(kind.rawValue) }}") }
    return .control(kind, head, body: body, otherwise: otherwise)
  }

  private mutating func pipeline(depth: Int) throws(TemplateError) -> Template.Pipeline {
    var (names, sign) = ([String](), ",")
    while sign == ",", word().hasPrefix("$"), [",", ":=", "="].contains(word(at: 1)) {
      names.append(word())
      sign = word(at: 1)
      rest.removeFirst(2)
    }
    let term = try commands(depth: depth)
    guard consume("}}") else { throw unexpected }
    if sign == ":=" { variables += names }
    if let name = names.first(where: { !variables.contains($0) }) { throw .undefinedVariable(name) }
    return Template.Pipeline(variables: names, isDeclaration: sign == ":=", term: term)
  }

  /// Reads commands separated by pipes. Each gets the previous result as its last argument.
  private mutating func commands(depth: Int, input: Template.Term? = nil) throws(TemplateError)
    -> Template.Term
  {
    guard depth <= TemplateError.depthMax else { throw .tooDeep }
    let name = word()
    let term: Template.Term
    if let function = TemplateFunction.named[name] {
      rest.removeFirst()
      term = .call(name, function, try arguments(depth: depth, input: input))
    } else {
      guard input == nil else { throw .undefinedFunction(name) }
      term = try methodCall(on: operand(depth: depth), depth: depth)
    }
    return consume("|") ? try commands(depth: depth + 1, input: term) : term
  }

  private var isAtEndOfCommand: Bool { word() == "|" || word() == "}}" || word().hasPrefix(")") }

  private mutating func arguments(depth: Int, input: Template.Term?) throws(TemplateError)
    -> [Template.Term]
  {
    var arguments: [Template.Term] = []
    while !isAtEndOfCommand { arguments.append(try operand(depth: depth)) }
    return arguments + (input.map { [$0] } ?? [])
  }

  /// Reads the arguments of a method such as `.Labels.Remove`. Returns any other term unchanged.
  private mutating func methodCall(on term: Template.Term, depth: Int) throws(TemplateError)
    -> Template.Term
  {
    guard !isAtEndOfCommand, case .fields(let base, let names) = term, let name = names.last,
      let method = TemplateFunction.methods[name]
    else { return term }
    return .call(name, method, try arguments(depth: depth, input: .fields(base, names.dropLast())))
  }

  private mutating func operand(depth: Int) throws(TemplateError) -> Template.Term {
    if consume("(") {
      let inner = try commands(depth: depth + 1)
      guard word() == ")" || word().hasPrefix(").") else { throw .unclosed("left paren") }
      return try fields(of: inner)
    }
    if let term = simpleOperand {
      rest.removeFirst()
      return term
    }
    if word().hasPrefix(bytes: ".") { return try fields(of: .dot) }
    let name = String(word().prefix { $0 != "." })
    if variables.contains(name) { return try fields(of: .variable(name)) }
    if name.hasPrefix("$") { throw .undefinedVariable(name) }
    throw Labels.isPlain(name: name) ? .undefinedFunction(name) : unexpected
  }

  /// The next token's meaning, if that is a constant, the dot or a call without arguments.
  private var simpleOperand: Template.Term? {
    if case .string(let text) = rest.first { return .constant(.text(text)) }
    let word = word()
    if let integer = Int(word) { return .constant(.integer(integer)) }
    if let number = Double(word), number.isFinite { return .constant(.number(number)) }
    if let flag = Bool(word) { return .constant(.bool(flag)) }
    return word == "." ? .dot : TemplateFunction.named[word].map { .call(word, $0, []) }
  }

  /// Consumes the next word, and reads the names after its dots as fields.
  private mutating func fields(of term: Template.Term) throws(TemplateError) -> Template.Term {
    let parts = word().split(byte: ".", omittingEmptySubsequences: false)
    let names = parts.dropFirst().map(String.init)
    guard names.allSatisfy({ Labels.isPlain(name: $0) }) else { throw unexpected }
    rest.removeFirst()
    return .fields(term, names)
  }

  /// Returns the word at this lookahead distance, or an empty string if the token is not a word.
  private func word(at distance: Int = 0) -> String {
    if case .word(let word) = rest.dropFirst(distance).first { word } else { "" }
  }

  private mutating func consume(_ expected: String) -> Bool {
    guard word() == expected else { return false }
    rest.removeFirst()
    return true
  }

  private var unexpected: TemplateError {
    .unexpected(word().isEmpty ? "string" : GoText.quoted(word()))
  }
}

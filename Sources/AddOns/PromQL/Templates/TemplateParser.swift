import Base

/// Builds a template's syntax tree. Unknown functions and variables are detected here, before any
/// alert fires.
struct TemplateParser {
  private var rest: ArraySlice<TemplateLexer.Token>
  private var variables = ["$"] + Template.predefined.map(\.variable)

  init(_ tokens: [TemplateLexer.Token]) { rest = tokens[...] }

  mutating func parse() throws(TemplateError) -> [Template.Node] {
    let nodes = try parseNodes(depth: 0)
    guard rest.isEmpty else { throw unexpected }
    return nodes
  }

  /// Reads up to the template's end, or up to the keyword of an `{{ else }}` or an `{{ end }}`.
  private mutating func parseNodes(depth: Int) throws(TemplateError) -> [Template.Node] {
    var nodes: [Template.Node] = []
    while let token = rest.popFirst() {
      if case .text(let text) = token {
        nodes.append(.text(text))
      } else if peekWord() == "else" || peekWord() == "end" {
        break
      } else if let control = try parseControlStructure(depth: depth + 1) {
        nodes.append(control)
      } else {
        nodes.append(.action(try parsePipeline(depth: depth)))
      }
    }
    return nodes
  }

  /// Reads an `if`, `with` or `range` through its `{{ end }}`, if one is next.
  private mutating func parseControlStructure(depth: Int) throws(TemplateError) -> Template.Node? {
    guard let kind = Template.ControlKeyword(rawValue: peekWord()) else { return nil }
    rest.removeFirst()
    let outerCount = variables.count
    defer { variables.removeSubrange(outerCount...) }
    let (head, body) = (try parsePipeline(depth: depth), try parseNodes(depth: depth))
    var otherwise: [Template.Node] = []
    if consume("else") {
      // An `else if` shares the `end` of its `if`.
      if let chained = try parseControlStructure(depth: depth + 1) {
        return .control(kind, head, body: body, otherwise: [chained])
      }
      guard consume("}}") else { throw unexpected }
      otherwise = try parseNodes(depth: depth)
    }
    guard consume("end"), consume("}}") else { throw .unclosed("{{ \(kind.rawValue) }}") }
    return .control(kind, head, body: body, otherwise: otherwise)
  }

  private mutating func parsePipeline(depth: Int) throws(TemplateError) -> Template.Pipeline {
    var (names, sign) = ([String](), ",")
    while sign == ",", peekWord().hasPrefix("$"), [",", ":=", "="].contains(peekWord(at: 1)) {
      names.append(peekWord())
      sign = peekWord(at: 1)
      rest.removeFirst(2)
    }
    let term = try parseCommands(depth: depth)
    guard consume("}}") else { throw unexpected }
    if sign == ":=" { variables += names }
    if let name = names.first(where: { !variables.contains($0) }) { throw .undefinedVariable(name) }
    return Template.Pipeline(variables: names, isDeclaration: sign == ":=", term: term)
  }

  /// Reads commands separated by pipes. Each gets the previous result as its last argument.
  private mutating func parseCommands(depth: Int, input: Template.Term? = nil) throws(TemplateError)
    -> Template.Term
  {
    guard depth <= TemplateError.depthMax else { throw .tooDeep }
    let name = peekWord()
    let term: Template.Term
    if let function = TemplateFunction.named[name] {
      rest.removeFirst()
      term = .call(name, function, try parseArguments(depth: depth, input: input))
    } else {
      guard input == nil else { throw .undefinedFunction(name) }
      term = try parseMethodCall(on: parseOperand(depth: depth), depth: depth)
    }
    return consume("|") ? try parseCommands(depth: depth + 1, input: term) : term
  }

  private var isAtEndOfCommand: Bool {
    peekWord() == "|" || peekWord() == "}}" || peekWord().hasPrefix(")")
  }

  private mutating func parseArguments(depth: Int, input: Template.Term?) throws(TemplateError)
    -> [Template.Term]
  {
    var arguments: [Template.Term] = []
    while !isAtEndOfCommand { arguments.append(try parseOperand(depth: depth)) }
    return arguments + (input.map { [$0] } ?? [])
  }

  /// Reads the arguments of a method such as `.Labels.Remove`. Returns any other term unchanged.
  private mutating func parseMethodCall(on term: Template.Term, depth: Int) throws(TemplateError)
    -> Template.Term
  {
    guard !isAtEndOfCommand, case .fields(let base, let names) = term, let name = names.last,
      let method = TemplateFunction.methods[name]
    else { return term }
    return .call(
      name, method, try parseArguments(depth: depth, input: .fields(base, names.dropLast())))
  }

  private mutating func parseOperand(depth: Int) throws(TemplateError) -> Template.Term {
    if consume("(") {
      let inner = try parseCommands(depth: depth + 1)
      guard peekWord() == ")" || peekWord().hasPrefix(").") else { throw .unclosed("left paren") }
      return try parseFieldAccess(of: inner)
    }
    if let term = simpleOperand {
      rest.removeFirst()
      return term
    }
    if peekWord().hasPrefix(bytes: ".") { return try parseFieldAccess(of: .dot) }
    let name = String(peekWord().prefix { $0 != "." })
    if variables.contains(name) { return try parseFieldAccess(of: .variable(name)) }
    if name.hasPrefix("$") { throw .undefinedVariable(name) }
    throw Labels.isValidUnquoted(name: name) ? .undefinedFunction(name) : unexpected
  }

  /// The term for the next token, if that token is a constant, the dot or a function call without
  /// arguments.
  private var simpleOperand: Template.Term? {
    if case .string(let text) = rest.first { return .constant(.text(text)) }
    let word = peekWord()
    if let integer = Int(word) { return .constant(.integer(integer)) }
    if let number = Double(word), number.isFinite { return .constant(.number(number)) }
    if let flag = Bool(word) { return .constant(.bool(flag)) }
    return word == "." ? .dot : TemplateFunction.named[word].map { .call(word, $0, []) }
  }

  /// Consumes the next word, such as `.Labels.job`, and returns a term that accesses those fields
  /// of `term`.
  private mutating func parseFieldAccess(of term: Template.Term) throws(TemplateError)
    -> Template.Term
  {
    let parts = peekWord().split(byte: ".", omittingEmptySubsequences: false)
    let names = parts.dropFirst().map(String.init)
    guard names.allSatisfy({ Labels.isValidUnquoted(name: $0) }) else { throw unexpected }
    rest.removeFirst()
    return .fields(term, names)
  }

  /// Returns the word at this lookahead distance, or an empty string if the token is not a word.
  private func peekWord(at distance: Int = 0) -> String {
    if case .word(let word) = rest.dropFirst(distance).first { word } else { "" }
  }

  private mutating func consume(_ expected: String) -> Bool {
    guard peekWord() == expected else { return false }
    rest.removeFirst()
    return true
  }

  private var unexpected: TemplateError {
    .unexpected(peekWord().isEmpty ? "string" : GoStringFormatting.quoted(peekWord()))
  }
}

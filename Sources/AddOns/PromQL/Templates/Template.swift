public import JSON

/// A template in the language of Go's `text/template`, as in alerting rules and Docker's
/// `--format`.
///
/// It supports pipelines, variables, `if`, `with` and `range`, and the template functions of
/// Prometheus and Docker. It does not support `define`, `template`, `block`, `break` or `continue`.
public struct Template: Sendable {
  let nodes: [Node]

  enum Node: Sendable {
    case text(String)
    case action(Pipeline)
    case control(ControlKeyword, Pipeline, body: [Node], otherwise: [Node])
  }

  enum ControlKeyword: String { case `if`, with, range }

  /// An expression, and the variables that get its value: `$a := ...`.
  struct Pipeline: Sendable {
    var variables: [String]
    var isDeclaration: Bool
    var term: Term
  }

  /// An expression. The pipeline `a | f b` is represented as the call `f b a`.
  indirect enum Term: Sendable {
    case constant(TemplateValue)
    case dot
    case variable(String)
    case fields(Term, [String])
    case call(String, TemplateFunction, [Term])
  }

  /// Evaluates PromQL for the function `query`.
  public typealias Querier = (String) throws -> [TimeSeries]

  /// Prometheus defines these variables as the fields of the template's data.
  static let predefined: [(variable: String, field: String)] = [
    ("$labels", "Labels"), ("$value", "Value"),
    ("$externalLabels", "ExternalLabels"), ("$externalURL", "ExternalURL"),
  ]

  public init(_ text: String) throws(TemplateError) {
    var lexer = TemplateLexer(text)
    var parser = TemplateParser(try lexer.tokenize())
    nodes = try parser.parse()
  }

  /// Returns the path at which the monitor shows the current value of a query.
  public static func queryPagePath(to query: String) -> String {
    "/graph?g0.expr=\(TemplateFunction.queryEscaped(query))&g0.tab=1"
  }

  public func expand(_ object: JSONValue) throws -> String {
    var expansion = TemplateExpansion(fields: TemplateValue.fields(of: object), query: nil)
    try expansion.execute(nodes, dot: .json(object))
    return expansion.output
  }

  /// Expands an alert template. As in Prometheus, an error replaces the text, so that the alert
  /// still fires.
  public func expand(
    labels: Labels, value: Double, externalURL: String = "", query: @escaping Querier
  ) -> String {
    let fields: [String: TemplateValue] = [
      "Labels": .labels(labels), "Value": .number(value), "ExternalLabels": .labels([:]),
      "ExternalURL": .text(externalURL),
    ]
    var expansion = TemplateExpansion(fields: fields, query: query)
    do {
      try expansion.execute(nodes, dot: .record(fields))
      return expansion.output
    } catch {
      return "<error expanding template: \(error)>"
    }
  }
}

/// The reason why a template cannot be parsed or expanded.
public enum TemplateError: Error, Equatable, CustomStringConvertible {
  case unclosed(String)
  case unexpected(String)
  case undefinedFunction(String)
  case undefinedVariable(String)
  case argumentCount(function: String, got: Int)
  case wrongType(expected: String, got: String)
  case noField(String, type: String)
  case outOfRange
  case tooDeep, tooLarge

  static let depthMax = 50
  /// The maximum size of the output, and of each intermediate string.
  static let bytesMax = 64 << 10

  public var description: String {
    switch self {
    case .unclosed(let part): "unclosed \(part)"
    case .unexpected(let part): "unexpected \(part)"
    case .undefinedFunction(let name): "function \"\(name)\" not defined"
    case .undefinedVariable(let name): "undefined variable \"\(name)\""
    case .argumentCount(let name, let count): "wrong number of args for \(name): got \(count)"
    case .wrongType(let expected, let got): "wrong type for value; expected \(expected); got \(got)"
    case .noField(let name, let type): "can't evaluate field \(name) in type \(type)"
    case .outOfRange: "list index out of range"
    case .tooDeep: "nested more than \(Self.depthMax) levels deep"
    case .tooLarge: "the template runs too many steps or produces more than \(Self.bytesMax) bytes"
    }
  }
}

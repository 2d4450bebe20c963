import Base

/// Executes a Go template once, and collects its output.
struct TemplateExpansion {
  private(set) var output = ""
  /// The variables in scope, innermost last.
  private var variables: [(name: String, value: TemplateValue)]
  /// Nil if the template may not call the function `query`.
  private let query: Template.Querier?
  private var stepsLeft = 100_000
  /// The HTML entities with which the data was escaped, in the order in which `urlquery` must
  /// decode them.
  var entities: [(entity: String, character: String)] = []

  init(fields: [String: TemplateValue], query: Template.Querier?) {
    self.query = query
    variables = [("$", .record(fields))]
    for (variable, field) in Template.predefined {
      if let value = fields[field] { variables.append((variable, value)) }
    }
  }

  mutating func execute(_ nodes: [Template.Node], dot: TemplateValue) throws {
    for node in nodes {
      switch node {
      case .text(let text): output += text
      case .action(let pipeline):
        let value = try evaluate(pipeline.term, dot: dot)
        bind(pipeline, to: [value])
        if pipeline.variables.isEmpty { output += value.description }
      case .control(let kind, let head, let body, let otherwise):
        let value = try evaluate(head.term, dot: dot)
        if !value.isTrue {
          try execute(otherwise, dot: dot, binding: head, to: [value])
        } else if kind == .range {
          for (key, element) in try value.elements() {
            try execute(body, dot: element, binding: head, to: [key, element])
          }
        } else {
          try execute(body, dot: kind == .with ? value : dot, binding: head, to: [value])
        }
      }
      try checkLimits(producing: output)
    }
  }

  /// Runs the body of a control structure. Variables that are declared in it go out of scope at its
  /// end.
  private mutating func execute(
    _ nodes: [Template.Node], dot: TemplateValue, binding head: Template.Pipeline,
    to values: [TemplateValue]
  ) throws {
    let outerCount = variables.count
    bind(head, to: values)
    try execute(nodes, dot: dot)
    variables.removeSubrange(outerCount...)
  }

  /// Assigns values to a pipeline's variables, starting with the last. A `range` with one variable
  /// therefore assigns the element, not the index.
  private mutating func bind(_ pipeline: Template.Pipeline, to values: [TemplateValue]) {
    for (name, value) in zip(pipeline.variables.reversed(), values.reversed()) {
      if pipeline.isDeclaration {
        variables.append((name, value))
      } else if let index = variables.lastIndex(where: { $0.name == name }) {
        variables[index].value = value
      }
    }
  }

  private mutating func evaluate(_ term: Template.Term, dot: TemplateValue) throws -> TemplateValue
  {
    switch term {
    case .constant(let value): return value
    case .dot: return dot
    case .fields(let base, let names):
      return try names.reduce(try evaluate(base, dot: dot)) { try $0.field($1) }
    case .variable(let name):
      guard let variable = variables.last(where: { $0.name == name }) else {
        throw TemplateError.undefinedVariable(name)
      }
      return variable.value
    case .call(let name, let function, let terms):
      guard function.argumentCounts.contains(terms.count) else {
        throw TemplateError.argumentCount(function: name, got: terms.count)
      }
      let result = try call(function, terms, dot: dot)
      if case .text(let text) = result { try checkLimits(producing: text) }
      return result
    }
  }

  private mutating func call(
    _ function: TemplateFunction, _ terms: [Template.Term], dot: TemplateValue
  ) throws -> TemplateValue {
    switch function.body {
    case .plain(let body): return try body(try terms.map { try evaluate($0, dot: dot) })
    case .externalURL: return try evaluate(.variable("$externalURL"), dot: dot)
    case .urlQuery:
      let text = GoFormatDirective.sprint(try terms.map { try evaluate($0, dot: dot) })
      let original = entities.reduce(text) { $0.replacing(bytes: $1.entity, with: $1.character) }
      return .text(TemplateFunction.queryEscaped(original))
    case .query:
      let text = try evaluate(terms[0], dot: dot).asText()
      guard let query else { throw TemplateError.undefinedFunction("query") }
      return .list(try query(text).map(TemplateValue.init(sample:)))
    case .first(let truth):
      for term in terms.dropLast() {
        let value = try evaluate(term, dot: dot)
        if value.isTrue == truth { return value }
      }
      return try evaluate(terms[terms.count - 1], dot: dot)
    }
  }

  private mutating func checkLimits(producing text: String) throws(TemplateError) {
    stepsLeft -= 1
    guard stepsLeft > 0, text.utf8.count <= TemplateError.bytesMax else { throw .tooLarge }
  }
}

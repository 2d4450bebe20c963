import Base

extension QueryExpression {
  var layout: Layout {
    switch self {
    case .number(let number): Layout(GoFloat.general(number))
    case .text(let text): Layout(GoText.quoted(text))
    case .selector(let matchers, let timing): Layout(matchers.selectorText + timing.text)
    case .window(let range): range.layout
    case .negation(let operand):
      operand.layout(binding: BinaryOperation.Kind.powerPrecedence).between("-", "")
    case .binary(let operation): operation.layout
    case .aggregation(let aggregation): aggregation.layout
    case .call(let function, let arguments):
      Layout(function.name, enclosing: arguments.map(\.layout))
    }
  }

  /// Adds parentheses unless the expression's operator has at least this precedence.
  fileprivate func layout(binding least: Int) -> Layout {
    let precedence: Int =
      switch self {
      case .binary(let operation): operation.kind.precedence
      case .negation: BinaryOperation.Kind.powerPrecedence
      case .number, .text, .selector, .window, .aggregation, .call: .max
      }
    return precedence < least ? Layout("", enclosing: [layout]) : layout
  }
}

extension BinaryOperation {
  fileprivate var layout: Layout {
    let own = kind.precedence
    // Only the power operator is right-associative.
    let isPower = own == Kind.powerPrecedence
    return Layout(
      left.layout(binding: isPower ? own + 1 : own),
      sign + (modifiers.returnsBool ? " bool" : "") + matchingText,
      right.layout(binding: isPower ? own : own + 1))
  }

  private var sign: String {
    switch kind {
    case .arithmetic(let arithmetic): arithmetic.rawValue
    case .comparison(let comparison): comparison.rawValue
    case .set(let set): set.rawValue
    }
  }

  private var matchingText: String {
    let group =
      switch modifiers.cardinality {
      case .oneToOne: ""
      case .manyToOne: " group_left \(list(modifiers.copiedLabels))"
      case .oneToMany: " group_right \(list(modifiers.copiedLabels))"
      }
    return switch modifiers.matching {
    case .only(let names): " on \(list(names))\(group)"
    case .allBut(let names):
      names.isEmpty && group.isEmpty ? "" : " ignoring \(list(names))\(group)"
    }
  }
}

extension Aggregation {
  fileprivate var layout: Layout {
    let clause =
      switch grouping {
      case .only(let names): names.isEmpty ? "" : " by \(list(names)) "
      case .allBut(let names): " without \(list(names)) "
      }
    return Layout(kind.rawValue + clause, enclosing: arguments.map(\.layout))
  }
}

extension RangeVector {
  fileprivate var layout: Layout {
    let length = Milliseconds.text(ofDuration: milliseconds)
    switch origin {
    case .stored(let matchers): return Layout("\(matchers.selectorText)[\(length)]\(timing.text)")
    case .subquery(let inner, let step):
      let brackets = "[\(length):\(Milliseconds.text(ofDuration: step))]"
      return inner.layout(binding: .max).between("", brackets + timing.text)
    }
  }
}

extension Timing {
  fileprivate var text: String {
    let anchorText =
      switch anchor {
      case nil: ""
      case .start: " @ start()"
      case .end: " @ end()"
      case .time(let time): " @ " + GoFloat.fixed(time.inSeconds, precision: 3)
      }
    guard offsetMilliseconds != 0 else { return anchorText }
    let sign = offsetMilliseconds < 0 ? "-" : ""
    return "\(anchorText) offset \(sign)\(Milliseconds.text(ofDuration: abs(offsetMilliseconds)))"
  }
}

extension [LabelMatcher] {
  fileprivate var selectorText: String {
    let name = bareName ?? ""
    let conditions = filter { name.isEmpty || $0.name != Labels.metricName }.map {
      "\(spelling(ofLabel: $0.name))\($0.relation.rawValue)\(GoText.quoted($0.value))"
    }
    return conditions.isEmpty ? name : "\(name){\(conditions.sorted().joined(separator: ","))}"
  }

  /// The metric name, if it can be written before the braces.
  private var bareName: String? {
    let ofName = filter { $0.name == Labels.metricName }
    guard ofName.count == 1, ofName[0].relation == .equals else { return nil }
    var lexer = QueryLexer(ofName[0].value)
    let token = lexer.next()
    let isWord = token.kind == .word && token.text == ofName[0].value
    return isWord && !QueryToken.keywords.contains(token.spelling) ? token.text : nil
  }
}

private func list(_ labels: some Sequence<String>) -> String {
  "(\(labels.sorted().map(spelling(ofLabel:)).joined(separator: ", ")))"
}

private func spelling(ofLabel name: String) -> String {
  Labels.isPlain(name: name) ? name : GoText.quoted(name)
}

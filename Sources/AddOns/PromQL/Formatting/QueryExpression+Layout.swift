import Base

extension QueryExpression {
  var formattedExpression: FormattedExpression {
    switch self {
    case .number(let number): FormattedExpression(GoFloat.formatGeneral(number))
    case .text(let text): FormattedExpression(GoStringFormatting.quoted(text))
    case .selector(let matchers, let timing):
      FormattedExpression(matchers.selectorText + timing.text)
    case .window(let range): range.formattedExpression
    case .negation(let operand):
      operand.parenthesizedIfNeeded(binding: BinaryOperation.Kind.powerPrecedence).enclosedBy(
        "-", "")
    case .binary(let operation): operation.formattedExpression
    case .aggregation(let aggregation): aggregation.formattedExpression
    case .call(let function, let arguments):
      FormattedExpression(function.name, enclosing: arguments.map(\.formattedExpression))
    }
  }

  /// Returns the expression's layout, in parentheses unless its operator has at least the
  /// precedence `least`.
  fileprivate func parenthesizedIfNeeded(binding least: Int) -> FormattedExpression {
    let precedence: Int =
      switch self {
      case .binary(let operation): operation.kind.precedence
      case .negation: BinaryOperation.Kind.powerPrecedence
      case .number, .text, .selector, .window, .aggregation, .call: .max
      }
    return precedence < least
      ? FormattedExpression("", enclosing: [formattedExpression]) : formattedExpression
  }
}

extension BinaryOperation {
  fileprivate var formattedExpression: FormattedExpression {
    let own = kind.precedence
    // Only the power operator is right-associative.
    let isPower = own == Kind.powerPrecedence
    return FormattedExpression(
      left.parenthesizedIfNeeded(binding: isPower ? own + 1 : own),
      sign + (modifiers.returnsBool ? " bool" : "") + matchingText,
      right.parenthesizedIfNeeded(binding: isPower ? own : own + 1))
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
      case .manyToOne: " group_left \(formatLabelList(modifiers.copiedLabels))"
      case .oneToMany: " group_right \(formatLabelList(modifiers.copiedLabels))"
      }
    return switch modifiers.matching {
    case .only(let names): " on \(formatLabelList(names))\(group)"
    case .allBut(let names):
      names.isEmpty && group.isEmpty ? "" : " ignoring \(formatLabelList(names))\(group)"
    }
  }
}

extension Aggregation {
  fileprivate var formattedExpression: FormattedExpression {
    let clause =
      switch grouping {
      case .only(let names): names.isEmpty ? "" : " by \(formatLabelList(names)) "
      case .allBut(let names): " without \(formatLabelList(names)) "
      }
    return FormattedExpression(
      kind.rawValue + clause, enclosing: arguments.map(\.formattedExpression))
  }
}

extension RangeVector {
  fileprivate var formattedExpression: FormattedExpression {
    let length = MillisecondParser.text(ofDuration: milliseconds)
    switch sampleSource {
    case .stored(let matchers):
      return FormattedExpression("\(matchers.selectorText)[\(length)]\(timing.text)")
    case .subquery(let inner, let step):
      let brackets = "[\(length):\(MillisecondParser.text(ofDuration: step))]"
      return inner.parenthesizedIfNeeded(binding: .max).enclosedBy("", brackets + timing.text)
    }
  }
}

extension TimeModifiers {
  fileprivate var text: String {
    let anchorText =
      switch anchor {
      case nil: ""
      case .start: " @ start()"
      case .end: " @ end()"
      case .time(let time): " @ " + GoFloat.formatFixed(time.inSeconds, precision: 3)
      }
    guard offsetMilliseconds != 0 else { return anchorText }
    let sign = offsetMilliseconds < 0 ? "-" : ""
    return
      "\(anchorText) offset \(sign)\(MillisecondParser.text(ofDuration: abs(offsetMilliseconds)))"
  }
}

extension [LabelMatcher] {
  fileprivate var selectorText: String {
    let name = bareName ?? ""
    let conditions = filter { name.isEmpty || $0.name != Labels.metricName }.map {
      "\(queryText(ofLabel: $0.name))\($0.relation.rawValue)\(GoStringFormatting.quoted($0.value))"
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

private func formatLabelList(_ labels: some Sequence<String>) -> String {
  "(\(labels.sorted().map(queryText(ofLabel:)).joined(separator: ", ")))"
}

private func queryText(ofLabel name: String) -> String {
  Labels.isValidUnquoted(name: name) ? name : GoStringFormatting.quoted(name)
}

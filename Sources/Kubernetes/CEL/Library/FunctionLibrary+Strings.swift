import Base

extension FunctionLibrary {
  /// Adds the string functions: the CEL built-ins, and version 2 of the strings extension.
  mutating func addStringFunctions() {
    let (one, two): ([CELType], [CELType]) = ([.string], [.string, .string])
    let secondArgumentCost: Overload.SizeFunction = { EvaluationCost.ofTraversal(over: $0[1]) }
    addFunction(".startsWith", two, .bool, cost: secondArgumentCost) {
      .bool($0.bytesValue(0).hasPrefix($0.bytesValue(1)))
    }
    addFunction(".endsWith", two, .bool, cost: secondArgumentCost) {
      let (text, suffix) = ($0.bytesValue(0), $0.bytesValue(1))
      return .bool(text.dropFirst(max(0, text.count - suffix.count)) == suffix)
    }
    addFunction(
      ".contains", two, .bool,
      cost: { EvaluationCost.ofTraversal(over: $0[0]) * EvaluationCost.ofTraversal(over: $0[1]) }
    ) {
      .bool($0.bytesValue(1).isEmpty || !$0.bytesValue(0).occurrences(of: $0.bytesValue(1)).isEmpty)
    }
    for (name, letters) in [
      (".lowerAscii", UInt8(ascii: "A")...UInt8(ascii: "Z")),
      (".upperAscii", UInt8(ascii: "a")...UInt8(ascii: "z")),
    ] {
      addFunction(name, one, .string, cost: Self.traversalCost, resultSize: .likeFirst) {
        .string(Bytes($0.bytesValue(0).array.map { letters.contains($0) ? $0 ^ 0x20 : $0 }))
      }
    }
    addFunction(".trim", one, .string, cost: Self.traversalCost, resultSize: .likeFirst) {
      Value(String($0.stringValue(0).trimmed))
    }
    addFunction(
      "strings.quote", one, .string, cost: Self.traversalCost, resultSize: .atMost { 2 * $0[0] + 2 }
    ) {
      Value(Value.quoted($0.bytesValue(0)))
    }
    addFunction(
      ".format", [.string, .list(.dyn)], .string, cost: Self.traversalCost,
      runtimeCost: { 10 * $0[1].size }
    ) { arguments throws(CELRuntimeError) in
      let items = arguments.listItems(1)
      let format = try FormatString(arguments.bytesValue(0), argumentCount: items.count)
      return Value(try format.formattedText(of: items))
    }
    addIndexFunctions()
    addSplitReplaceJoin()
  }

  private mutating func addIndexFunctions() {
    /// Converts an argument that is an index in Unicode scalars to a byte offset.
    @Sendable func byteOffset(_ index: Int, _ arguments: FunctionArguments, _ offsets: [Int])
      throws(CELRuntimeError) -> Int
    {
      let position = arguments.intValue(index)
      guard (0..<Int64(offsets.count)).contains(position) else {
        throw .failed("index out of range: \(position)")
      }
      return offsets[Int(position)]
    }
    addFunction(
      ".charAt", [.string, .int], .string, runtimeCost: Self.scanCost,
      resultSize: .atMost { _ in 4 }
    ) { arguments throws(CELRuntimeError) in
      let text = arguments.bytesValue(0)
      let rest = text.dropFirst(try byteOffset(1, arguments, text.scalarOffsets))
      return .string(rest.isEmpty ? rest : rest.prefix(rest.scalarOffsets[1]))
    }
    for parameters in [[CELType.string, .int], [.string, .int, .int]] {
      addFunction(
        ".substring", parameters, .string, cost: Self.traversalCost, resultSize: .likeFirst
      ) { arguments throws(CELRuntimeError) in
        let (text, offsets) = (arguments.bytesValue(0), arguments.bytesValue(0).scalarOffsets)
        if parameters.count == 3, arguments.intValue(1) > arguments.intValue(2) {
          throw .failed(
            "invalid substring range. start: \(arguments.intValue(1)), end: \(arguments.intValue(2))"
          )
        }
        let start = try byteOffset(1, arguments, offsets)
        let end = parameters.count == 3 ? try byteOffset(2, arguments, offsets) : text.count
        return .string(text[start..<end])
      }
    }
    for parameters in [[CELType.string, .string], [.string, .string, .int]] {
      for isLast in [false, true] {
        addFunction(
          isLast ? ".lastIndexOf" : ".indexOf", parameters, .int, cost: Self.traversalCost
        ) { arguments throws(CELRuntimeError) in
          let text = arguments.bytesValue(0)
          let from =
            parameters.count == 3
            ? try byteOffset(2, arguments, text.scalarOffsets) : isLast ? text.count : 0
          let all = text.occurrences(of: arguments.bytesValue(1))
          let found = isLast ? all.last { $0 <= from } : all.first { $0 >= from }
          return .int(Int64(found.map { text.prefix($0).scalarCount } ?? -1))
        }
      }
    }
  }

  private mutating func addSplitReplaceJoin() {
    let twoPasses: Overload.SizeFunction = { EvaluationCost.ofTraversal(over: 2 * $0[0]) }
    // The result of `replace` may be far longer than the arguments.
    let growthCost: Overload.ValueCost = {
      ($0[0].size / max(1, $0[1].size) * max(0, $0[2].size - $0[1].size) / 100).rounded(.down)
    }
    let replacedSize: Overload.SizeFunction = {
      $0[1] == 0 ? $0[0] + ($0[0] + 1) * $0[2] : max($0[0], ($0[0] / $0[1]).rounded(.up) * $0[2])
    }
    for extraParameters in [[], [CELType.int]] {
      addFunction(
        ".split", [.string, .string] + extraParameters, .list(.string), cost: twoPasses,
        resultSize: .split
      ) { arguments in
        let (text, separator) = (arguments.bytesValue(0), arguments.bytesValue(1))
        let count = arguments.limitOrMax(2)
        guard count > 0, !(text.isEmpty && separator.isEmpty) else { return Value([]) }
        let offsets = text.occurrences(of: separator, overlapping: false)
        let cuts = separator.isEmpty ? offsets.dropFirst().dropLast() : offsets[...]
        let parts = text.splitParts(around: cuts.prefix(count - 1), ofLength: separator.count)
        return Value(parts.map(Value.string))
      }
      addFunction(
        ".replace", [.string, .string, .string] + extraParameters, .string, cost: twoPasses,
        runtimeCost: growthCost, resultSize: .atMost(replacedSize)
      ) { arguments in
        let (text, old) = (arguments.bytesValue(0), arguments.bytesValue(1))
        let offsets = text.occurrences(of: old, overlapping: false).prefix(arguments.limitOrMax(3))
        let parts = text.splitParts(around: offsets, ofLength: old.count)
        return .string(Bytes(parts, separator: arguments.bytesValue(2)))
      }
    }
    let joinCost: Overload.ValueCost = {
      ($0[0].size * (100 + ($0.dropFirst().first?.size ?? 0)) / 100).rounded(.down)
    }
    for extraParameters in [[], [CELType.string]] {
      addFunction(
        ".join", [.list(.string)] + extraParameters, .string, cost: twoPasses,
        runtimeCost: joinCost,
        resultSize: .joined
      ) { arguments throws(CELRuntimeError) in
        var texts: [Bytes] = []
        for item in arguments.listItems(0) {
          guard case .string(let text) = item else { throw .noOverload }
          texts.append(text)
        }
        let separator = extraParameters.isEmpty ? Bytes() : arguments.bytesValue(1)
        return .string(Bytes(texts, separator: separator))
      }
    }
  }
}

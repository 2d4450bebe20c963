import Base
import CEL
import Foundation
import JSON
import Testing

func fixture(_ name: String) -> URL {
  URL(filePath: #filePath).deletingLastPathComponent().appending(
    path: "../../Fixtures/expressions/" + name)
}

func evaluate(_ expression: CEL.Expression, _ values: [String: Value] = [:]) throws(EvaluationError)
  -> Value
{
  var budget: UInt64 = 1_000_000
  return try expression.evaluate(values, budget: &budget)
}

@Suite struct `Expressions as they were recorded` {
  /// These need what an API server hands in, or the rules of time zones that it has.
  private static let leftOut = [
    "request.", "namespaceObject.", "'Europe/Berlin'", "creationTimestamp",
    "metadata.uid",
  ]

  private static let object: JSONValue = [
    "kind": "ConfigMap", "data": ["k": "v"],
    "metadata": ["name": "cm1", "namespace": "default", "labels": ["run": "x"]],
  ]

  private func answer(to text: String) -> String {
    let lead = "'%s'.format(["
    do {
      let expression = try CEL.Expression(
        lead + text + "])", variables: ["object": .dyn, "oldObject": .dyn])
      let shown = try evaluate(
        expression, ["object": Value(json: Self.object), "oldObject": .null]
      ).plainText
      return shown.isEmpty ? "\"\" (empty)" : shown
    } catch let error as CompileError {
      return
        "does not compile: `1:\(error.faults[0].offset + 1 - lead.count): \(error.faults[0].message)`"
    } catch {
      return "error: \(error)"
    }
  }

  @Test func `from Kubernetes`() throws {
    var (asserted, skipped) = (0, 0)
    let named = try String(contentsOf: fixture("../registry/validation.md"), encoding: .utf8)
      .matches(of: /\| («\w+») \| (.*) \|/)
    for line in try String(contentsOf: fixture("kubernetes.md"), encoding: .utf8).split(
      separator: "\n") where line.hasPrefix("| `")
    {
      let cells = named.reduce(String(line)) {
        $0.replacing($1.1, with: $1.2.replacing("\\", with: "\\\\"))
      }
      .dropFirst(3).dropLast(2).components(separatedBy: "` | ")
      let text = cells[0].replacing("\\|", with: "|")
      guard !Self.leftOut.contains(where: text.contains) else {
        skipped += 1
        continue
      }
      asserted += 1
      // Kubernetes gives no place for a constant that cannot be converted.
      if let reason = cells[1].firstMatch(of: /instantiation failed: ([^`]*)/)?.1 {
        #expect(answer(to: text) == "does not compile: `1:5: \(reason)`", "\(text)")
      } else {
        #expect(answer(to: text) == cells[1], "\(text)")
      }
    }
    print("kubernetes.md: \(asserted) asserted, \(skipped) left out")
    #expect(asserted > 200)
  }

  private func plain(_ value: Value) -> JSONValue {
    switch value {
    case .map(let map):
      let entries = map.entries.sorted { Bytes($0.key.plainText) < Bytes($1.key.plainText) }
      return ["map", .array(entries.map { [.string($0.plainText), plain($1)] })]
    case .list(let list): return ["list", .array(list.items.map(plain))]
    case .double(let number): return ["double", .string(Hex.digits(number.bitPattern))]
    case .bytes(let bytes): return ["bytes", .string(Hex.encode(bytes))]
    case .int, .uint: return ["number", .string(value.plainText)]
    case _: return [.string(value.typeName), .string(value.plainText)]
    }
  }

  @Test func `from CEL for C++`() throws {
    let file =
      ProcessInfo.processInfo.environment["KEELSON_EXPRESSIONS"].map { URL(filePath: $0) }
      ?? fixture("cel.jsonl")
    var outcomes: [JSONValue: Int] = [:]
    for line in try Data(contentsOf: file).split(separator: UInt8(ascii: "\n")) {
      let record = try JSONValue(parsing: Bytes(Array(line)))
      let text = try #require(record[0]?.string)
      let expression = try? CEL.Expression(text)
      let outcome = expression.map { (try? evaluate($0)).map(plain) ?? "failed" } ?? "refused"
      #expect(outcome.text() == record[1]?.text(), "\(text)")
      outcomes[outcome[0] ?? outcome, default: 0] += 1
    }
    #expect(outcomes.count == 9 && outcomes.values.allSatisfy { $0 > 20 })
  }
}

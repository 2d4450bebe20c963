import Base
import CEL
import Foundation
import JSON
import Testing

func fixture(_ name: String) -> URL {
  URL(filePath: #filePath).deletingLastPathComponent().appending(
    path: "../../Fixtures/expressions/" + name)
}

func evaluate(_ expression: CEL.CELExpression, _ values: [String: Value] = [:])
  throws(CELRuntimeError)
  -> Value
{
  var budget: UInt64 = 1_000_000
  return try expression.evaluate(values, budget: &budget)
}

/// The results recorded from Kubernetes are replayed through a policy in APITests.
@Suite struct `Recorded CEL results` {
  private func plain(_ value: Value) -> JSONValue {
    switch value {
    case .map(let map):
      let entries = map.entries.sorted { Bytes($0.key.plainText) < Bytes($1.key.plainText) }
      return ["map", .array(entries.map { [.string($0.plainText), plain($1)] })]
    case .list(let list): return ["list", .array(list.items.map(plain))]
    case .double(let number): return ["double", .string(Hex.zeroPadded(number.bitPattern))]
    case .bytes(let bytes): return ["bytes", .string(Hex.encode(bytes))]
    case .int, .uint: return ["number", .string(value.plainText)]
    default: return [.string(value.typeName), .string(value.plainText)]
    }
  }

  @Test func `results match those recorded from CEL for C++`() throws {
    let file =
      ProcessInfo.processInfo.environment["KEELSON_EXPRESSIONS"].map { URL(filePath: $0) }
      ?? fixture("cel.jsonl")
    var outcomes: [JSONValue: Int] = [:]
    for line in try Data(contentsOf: file).split(separator: UInt8(ascii: "\n")) {
      let record = try JSONValue(parsing: Bytes(Array(line)))
      let text = try #require(record[0]?.string)
      let expression = try? CEL.CELExpression(text)
      let outcome = expression.map { (try? evaluate($0)).map(plain) ?? "failed" } ?? "refused"
      #expect(outcome.text() == record[1]?.text(), "\(text)")
      outcomes[outcome[0] ?? outcome, default: 0] += 1
    }
    #expect(outcomes.count == 9 && outcomes.values.allSatisfy { $0 > 20 })
  }
}

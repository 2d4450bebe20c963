import Base
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `A simulated container on a hollow node` {
  private func exitAnnotations(after time: JSONValue, code: JSONValue = "0") -> [(
    String, JSONValue
  )] {
    [("annotations", ["keelson.dev/hollow-run-time": time, "keelson.dev/hollow-exit-code": code])]
  }

  @Test func `a hollow container exits as specified by its pod's annotations`() throws {
    let rows: [(time: JSONValue, code: JSONValue, exit: Int64?)] = [
      ("2s", "0", 0), ("2000ms", "42", 42), ("2s", "256", 0), ("soon", "1", nil), ("-1s", "1", nil),
      ("2562047h", "1", nil),
    ]
    for (time, code, exit) in rows {
      var harness = NodeHarness()
      harness.start()
      harness.putPod("u", policy: "Never", metadata: exitAnnotations(after: time, code: code))
      harness.advance(.milliseconds(1900))
      #expect(harness.running("u") == 1)
      harness.advance(.seconds(1))
      let state = try harness.report("u")?["status"]?["containerStatuses"]?[0]?["state"]
      #expect(state?["terminated"]?["exitCode"]?.int64 == exit, "\(time) \(code)")
    }
  }

  @Test func `a running hollow container follows changes to its pod's annotations`() throws {
    var harness = NodeHarness()
    harness.start()
    for (time, phase) in [("3s", "Running"), ("1h", "Running"), ("3s", "Succeeded")] {
      harness.putPod("u", policy: "Never", metadata: exitAnnotations(after: .string(time)))
      harness.advance(.seconds(2))
      #expect(try harness.phase("u") == phase)
    }
  }
}

import JSON
import Testing

@Suite struct `The JSON reader` {
  private let root = JSONField(["spec": ["name": "web", "on": true, "ports": [["port": 300]]]])
  private var spec: JSONField { root["spec"] }

  private func message(_ read: () throws -> Any) -> String? {
    #expect(throws: JSONFieldError.self) { try read() }?.description
  }

  @Test func `the reader returns typed values`() throws {
    #expect(try spec["name"].string() == "web")
    #expect(try spec["on"].bool())
    #expect(try spec.keys() == ["name", "on", "ports"])
    let port: UInt16 = try spec["ports"].list()[0]["port"].integer()
    #expect(port == 300)
  }

  @Test func `the reader treats a missing member as null`() throws {
    let missing = spec["a"]["b"]
    #expect(try missing.ifPresent?.string() == nil)
    #expect(try missing.strings().isEmpty)
    let prefix = "spec.a.b: this field is required; specify"
    #expect(message(missing.string) == "\(prefix) a string")
    #expect(message { try missing.readChoice(of: ["x", "y"]) } == "\(prefix) one of x, y")
  }

  @Test func `an error names the path of the invalid value`() throws {
    let port = try spec["ports"].list()[0]["port"]
    let prefix = "spec.ports[0].port: expected an integer from"
    #expect(message { try port.integer() as UInt8 } == "\(prefix) 0 to 255")
    #expect(message { try port.integer(in: 1...9) } == "\(prefix) 1 to 9")
    #expect(message(spec["name"].strings) == "spec.name: expected a list")
    #expect(message(spec["name"].keys) == "spec.name: expected a mapping")
    #expect(message { try spec["ports"].list(atMost: 0) } == "spec.ports: expected at most 0 items")
  }

  @Test func `the reader rejects unknown fields`() throws {
    try spec.rejectUnknownMembers(["name", "on"], ignoring: ["ports"])
    #expect(
      message { try root.rejectUnknownMembers(["specs"]) }
        == "spec: unknown field; did you mean specs?")
  }
}

import Base
import HTTP
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `An exec session` {
  private let request = StreamRequest(
    container: "main", command: ["sh"], hasInput: true, hasErrors: false, isTerminal: true)

  private func driver(_ subprotocol: String) throws -> SessionDriver {
    try SessionDriver(.command(request), SessionDriver.webSocket(subprotocol))
  }

  @Test func `a session carries input, terminal sizes, output and the exit code over WebSocket`()
    throws
  {
    let driver = try driver("other, v5.channel.k8s.io")
    let messages: [Bytes] = [
      "\0in", "\u{4}{\"Width\":80,", "\u{4}\"Height\":24}\n", Bytes([255, 0]), "\0late",
    ]
    for message in messages { driver.sendMessage(message) }
    #expect(
      try driver.drainSupervisorFrames()
        == [.open(request), .input("in"), .resize(columns: 80, rows: 24), .inputEnd])
    driver.sendMessage("ping", as: .ping)
    driver.supervisorSends(.output("out"), .errors("unwanted"))
    #expect(driver.drainMessages() == ["\u{1}", "ping", "\u{1}out"])
    driver.supervisorSends(.exited(code: 3))
    let last = driver.drainMessages()
    try #require(last.count == 2 && last[0][0] == 3 && last[1] == .normalClosure)
    let status = try JSONValue(parsing: last[0].dropFirst(1))
    #expect(status["details"]?["causes"] == [["reason": "ExitCode", "message": "3"]])
    // The client closes the connection first.
    #expect(driver.drainCommands() == [.disconnect] && driver.closeReason == nil)
    driver.sendMessage("", as: .close)
    #expect(driver.drainMessages().isEmpty && driver.closeReason == .clientDisconnected)
  }

  @Test func `a session uses base64 for old clients, and sends no status on success`() throws {
    let driver = try driver("base64.channel.k8s.io")
    driver.sendMessage("0aW4=", as: .text)
    driver.supervisorSends(.output("out"), .exited(code: 0))
    #expect(try driver.drainSupervisorFrames() == [.open(request), .input("in")])
    #expect(driver.drainMessages() == ["1", "1b3V0", .normalClosure])
  }

  @Test func `a long message is split into frames within the supervisor's size limit`() throws {
    let driver = try driver("v4.channel.k8s.io")
    driver.sendMessage(Bytes([UInt8](repeating: 0, count: SupervisorFrame.payloadBytesMax + 2)))
    var count = 0
    for case .input(let bytes) in try driver.drainSupervisorFrames() { count += bytes.count }
    #expect(count == SupervisorFrame.payloadBytesMax + 1)
  }

  @Test func `a session fails if the supervisor disconnects without an exit code`() throws {
    for event in [
      PodConnectionEvent.ended, .closed, .unreachable(reason: "no"), .received("nonsense"),
    ] {
      let driver = try driver("v4.channel.k8s.io")
      driver.step(.link(PodConnectionID(0), event))
      let message = try #require(driver.drainMessages().dropFirst().first)
      #expect(try JSONValue(parsing: message.dropFirst(1))["reason"] == "InternalError")
    }
  }

  @Test func `an interrupted session sends the reason to the client`() throws {
    let driver = try driver("channel.k8s.io")
    driver.step(.interrupted(reason: "the agent stops"))
    let message = try #require(driver.drainMessages().dropFirst().first)
    #expect(message.text.hasSuffix("the agent stops") && driver.closeReason == .interrupted)
  }

  @Test func `a SPDY session starts when all streams are open, and loses no early input`() throws {
    let driver = try SessionDriver(
      .command(request), SessionDriver.spdy("v5.channel.k8s.io, v3.channel.k8s.io"))
    #expect(driver.session.responseHeaders["x-stream-protocol-version"] == "v3.channel.k8s.io")
    driver.send(.opening(1, "error"), .opening(3, "stdin"), .data(stream: 3, "in", isLast: true))
    driver.send(.opening(5, "stdin"), .opening(7, "stdout"), .ping(1))
    #expect(driver.drainCommands().isEmpty)
    driver.send(.opening(9, "resize"))
    #expect(try driver.drainSupervisorFrames() == [.open(request), .input("in"), .inputEnd])
    driver.supervisorSends(.output("out"), .exited(code: 0))
    let expected: [SPDYFrame] = [
      .accept(stream: 1), .accept(stream: 3), .reset(stream: 5, status: 3), .accept(stream: 7),
      .ping(1), .accept(stream: 9), .data(stream: 7, "out", isLast: false), .end(1), .end(3),
      .end(7), .end(9),
    ]
    #expect(try driver.drainFrames() == expected)
  }

  @Test func `a request without a command, a stream or a common protocol is rejected`() throws {
    for text in ["output=1", "command=sh", "command=sh&error=1&tty=1"] {
      let query = try #require(URLQuery(ArraySlice(text.utf8)))
      #expect(throws: AgentHTTPError.self) { try StreamOperation.parseExec(in: "main", query) }
    }
    for fields in [SessionDriver.spdy("v5.channel.k8s.io"), SessionDriver.webSocket("chat"), [:]] {
      #expect(throws: AgentHTTPError.self) { try SessionDriver(.command(request), fields) }
    }
  }

  @Test func `random client data on any channel does not close the session`() throws {
    let driver = try driver("v5.channel.k8s.io")
    let pieces: [Bytes] = [
      "{", "}", "\"Width\":", ",\"Height\":", "-1", "99999999", "\0", Bytes([255]),
    ]
    var random = PRNG(seed: 1)
    for _ in 0..<5_000 {
      let channel = Bytes([UInt8(truncatingIfNeeded: random.randomBelow(7 as Int) - 1)])
      let rest = (0..<random.randomBelow(7 as Int)).map { _ in
        pieces[random.randomBelow(pieces.count)]
      }
      driver.sendMessage(Bytes(joining: [channel] + rest))
    }
    #expect(driver.closeReason == nil && !driver.session.isFinished)
  }
}

import Base
import HTTP
import Testing

@testable import NodeAgentCore

@Suite struct `A port-forward session` {
  /// A session with one connection, with the error stream 1 and the data stream 3.
  private let driver: SessionDriver

  init() throws {
    driver = try SessionDriver(.portForward(ports: []), SessionDriver.spdy("portforward.k8s.io"))
    driver.send(.opening(1, "error"), .end(1), .opening(3, "data"))
    try #require(driver.drainFrames() == [.accept(stream: 1), .accept(stream: 3)])
    try #require(driver.drainCommands(3) == [.connect(.port(80))])
  }

  @Test func `a client that has half-closed still receives the pod's data`() throws {
    driver.send(.data(stream: 3, "question", isLast: true))
    #expect(driver.drainCommands(3) == [.send("question"), .endOutput])
    for event in [PodConnectionEvent.received("answer"), .ended] {
      driver.step(.link(PodConnectionID(3), event))
    }
    #expect(
      try driver.drainFrames() == [.data(stream: 3, "answer", isLast: false), .end(3), .end(1)])
    #expect(driver.drainCommands(3) == [.disconnect] && !driver.session.isFinished)
  }

  @Test func `a pod that has half-closed still receives the client's data`() throws {
    driver.step(.link(PodConnectionID(3), .ended))
    driver.send(.data(stream: 3, "more", isLast: true))
    #expect(try driver.drainFrames() == [.end(3), .end(1)])
    #expect(driver.drainCommands(3) == [.send("more"), .disconnect])
  }

  @Test func `the number of connections is limited, and a reset frees a slot`() throws {
    let bound = PortForwardStreamHandler.connectionsMax
    for pair in 1...bound { driver.send(.opening(UInt32(3 + 2 * pair), "error", pair: pair)) }
    let last = UInt32(3 + 2 * bound)
    #expect(
      try driver.drainFrames().suffix(2) == [
        .accept(stream: last - 2), .reset(stream: last, status: 3),
      ])
    driver.send(.reset(stream: 3, status: 5), .opening(last + 2, "error"))
    #expect(try driver.drainFrames() == [.end(3), .end(1), .accept(stream: last + 2)])
  }

  @Test func `the session is closed if a client reuses a stream ID`() {
    driver.send(.opening(5, "error"), .opening(3, "data"))
    #expect(driver.closeReason == .badStreamNumber && driver.drainCommands(3).isEmpty)
  }

  @Test func `over WebSocket, each port has two channels that start with the port number`() throws {
    let plain = try SessionDriver(
      .portForward(ports: [80, 256]), SessionDriver.webSocket("v4.channel.k8s.io"))
    #expect(plain.drainMessages().map(Hex.encode) == ["005000", "015000", "020001", "030001"])
    plain.sendMessage("\u{2}question")
    #expect(plain.drainCommands(2) == [.connect(.port(256)), .send("question")])
    plain.step(.link(PodConnectionID(0), .unreachable(reason: "refused")))
    for event in [PodConnectionEvent.received("answer"), .ended] {
      plain.step(.link(PodConnectionID(2), event))
    }
    #expect(
      plain.drainMessages() == [
        "\u{1}error forwarding port 80 to pod: refused", "\u{2}answer", .normalClosure,
      ])
  }

  @Test func `each pod connection is opened once and closed once, for any order of events`() {
    var random = PRNG(seed: 1)
    for stream in stride(from: UInt32(7), to: 2_000, by: 4) {
      driver.send(.opening(stream - 2, "error"), .opening(stream, "data"))
      let frames: [SPDYFrame] = [
        .end(stream), .data(stream: stream, "x", isLast: false),
        .reset(stream: stream - 2, status: 5),
      ]
      let events: [PodConnectionEvent] = [
        .ended, .received("y"), .closed, .unreachable(reason: "no"),
      ]
      for _ in 0..<random.randomBelow(6 as Int) {
        if random.randomBool(Probability(1, in: 2)) {
          driver.send(frames[random.randomBelow(frames.count)])
        } else {
          driver.step(.link(PodConnectionID(stream), events[random.randomBelow(events.count)]))
        }
      }
      driver.send(.reset(stream: stream, status: 5))
      let commands = driver.drainCommands(stream)
      #expect(commands.lastIndex(of: .connect(.port(80))) == 0)
      #expect(commands.firstIndex(of: .disconnect) == commands.count - 1)
    }
  }
}

import Base
import EventLoop
import HTTP
import Linux
import Testing
import Transport

@Suite struct `Queued requests on a persistent connection` {
  private let loop: EventLoop
  private let client: HTTPClient

  init() throws {
    loop = try EventLoop()
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  private func echoes(
    of bodies: [Bytes], from addresses: [SocketAddress], timeout: Duration = .seconds(10)
  ) -> [Result<Bytes, HTTPClientError>] {
    var outcomes: [Result<Bytes, HTTPClientError>] = []
    let servers = addresses.map { HTTPClient.Server(Endpoint(host: "127.0.0.1", port: $0.port)) }
    for body in bodies {
      client.enqueue(.init("POST", "/echo", body: body), toAnyOf: servers, timeout: timeout) {
        outcomes.append($0.map(\.body))
      }
    }
    #expect(loop.run(atMost: .seconds(30)) { outcomes.count == bodies.count })
    return outcomes
  }

  @Test func `requests complete in order on one connection until the client closes`() throws {
    let server = try EchoServer(loop: loop)
    #expect(echoes(of: ["a"], from: [server.address]) == [.success("a")])
    let first = try #require(server.lastPeer?.address)
    #expect(
      echoes(of: ["b", "", "c"], from: [server.address]) == [
        .success("b"), .success(""), .success("c"),
      ])
    #expect(server.lastPeer?.address == first)
    client.close()
    #expect(loop.run(atMost: .seconds(5)) { server.server.connectionCount == 0 })
  }

  @Test func `requests skip an unresponsive server, and all fail if there is no other server`()
    throws
  {
    let silent = try Socket.listen(on: SocketAddress(.loopbackV4, port: 0))
    let server = try EchoServer(loop: loop)
    let both = [try silent.localAddress(), server.address]
    #expect(
      echoes(of: ["a", "b"], from: both, timeout: .seconds(1)) == [.success("a"), .success("b")])
    client.close()
    let alone = [try silent.localAddress()]
    #expect(
      echoes(of: ["a", "b"], from: alone, timeout: .milliseconds(20)) == [
        .failure(.timedOut), .failure(.timedOut),
      ])
    withExtendedLifetime(silent) {}
  }
}

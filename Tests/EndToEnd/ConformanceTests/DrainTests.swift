import Base
import EventLoop
import HTTP
import Linux
import Testing
import Transport

extension Conformance {
  @Suite struct `Graceful shutdown of a member` {
    @Test func `a terminating member closes its client streams gracefully`() async throws {
      try await StoreCluster.serving(1) { cluster in
        let process = try #require(await cluster.process(0))
        let startTime = ContinuousClock.now
        try WatchingClient(port: cluster.members[0].clientPort).observeShutdown(of: process)
        #expect(try await cluster.awaitExit(of: 0) == .exited(code: 0))
        reportDuration("member-shutdown", ContinuousClock.now - startTime)
      }
    }
  }
}

/// Watches the key `a` and writes it, all on one thread.
private final class WatchingClient {
  private let loop: EventLoop
  private let client: GRPCClient
  private var messages = 0
  private var finalError: GRPCCallError?

  init(port: UInt16) throws {
    loop = try EventLoop()
    client = GRPCClient(
      Endpoint(host: "127.0.0.1", port: port), loop: loop, settings: GRPCClientSettings())
  }

  func observeShutdown(of member: RunningProgram) throws {
    let watch = client.startCall("/etcdserverpb.Watch/Watch", timeout: nil) { [weak self] event in
      switch event {
      case .message: self?.messages += 1
      case .ended(let error): self?.finalError = error
      case .opened, .writable: break
      }
    }
    // WatchRequest { create_request: { key: "a" } }
    watch.send(Bytes([0x0A, 3, 0x0A, 1, 0x61]))
    #expect(loop.run(atMost: .seconds(10)) { messages == 1 }, "the watch is created")
    // PutRequest { key: "a", value: "1" }
    client.startUnaryCall(
      "/etcdserverpb.KV/Put", Bytes([0x0A, 1, 0x61, 0x12, 1, 0x31]), timeout: .seconds(10)
    ) { _ in }
    #expect(loop.run(atMost: .seconds(10)) { messages == 2 }, "and hears of the write")
    try member.signal(.terminate)
    #expect(loop.run(atMost: .seconds(10)) { finalError != nil })
    // The watch ends with a status, not with a lost connection.
    #expect(finalError == .status(GRPCStatus(.unavailable, "etcdserver: server stopped")))
  }
}

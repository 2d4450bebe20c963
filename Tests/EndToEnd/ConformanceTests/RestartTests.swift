import Base
import Linux
import Testing

extension Conformance {
  /// Tests clients that send requests to a member just as its port reopens.
  @Suite struct `A member that is killed and restarted` {
    @Test func `responds with complete data or not at all, across repeated restarts under writes`()
      async throws
    {
      let kills = Conformance.isExhaustive ? 100 : 20
      try await StoreCluster.serving(3) { cluster in
        let writers = try Writers(cluster.etcdctl())
        let reader = try cluster.etcdctl(2).with(["--dial-timeout", "10s"])
        var responses = 0
        for _ in 0..<kills {
          try await writers.during {
            let before = writers.acknowledged.count
            try await eventually("writes flow") {
              writers.acknowledged.count > before + 3 ? true : nil
            }
            try await cluster.kill(2)
          }
          let had = Set(writers.acknowledged)
          try await cluster.start(2)
          try await Self.awaitPort(of: cluster.members[2])
          let watch = try reader.start(
            ["watch", "written/", "--prefix"], in: cluster.directory, named: "watch")
          let found = try await reader.run(
            ["get", "written/", "--prefix", "--keys-only", "--consistency", "s"])
          // An event for another write shows that the watch has started, because events are
          // ordered.
          let watchedKeys = try await Self.awaitEvent(of: watch, by: writers)
          try await watch.kill()
          try Files.remove(watch.outputPath)
          #expect(watchedKeys.isDisjoint(with: had), "old writes are reported as new")
          guard found.status == 0 else { continue }
          responses += 1
          let missing = had.subtracting(found.output.split(separator: "\n").map(String.init))
          #expect(missing == [])
        }
        #expect(responses > kills * 9 / 10, "nearly every read is answered")
      }
    }

    private static func awaitPort(of member: StoreCluster.Member) async throws {
      let address = SocketAddress(.loopbackV4, port: member.clientPort)
      try await eventually("port \(member.clientPort) opens") {
        do throws(Errno) {
          _ = try Socket.connect(to: address).peerAddress()
          return true
        } catch {
          return nil
        }
      }
    }

    /// Waits until a watch has reported some keys, and returns them.
    private static func awaitEvent(
      of watch: RunningProgram, by writers: Writers
    ) async throws -> Set<String> {
      try await writers.during {
        try await eventually("the watch tells a write") {
          let keys = try watch.output().split(separator: "\n").filter { $0.hasPrefix("written/") }
          return keys.isEmpty ? nil : Set(keys.map(String.init))
        }
      }
    }

    @Test func `serves exactly the acknowledged writes when it restarts without its peers`()
      async throws
    {
      try await StoreCluster.serving(3) { cluster in
        let writers = try Writers(cluster.etcdctl())
        let leader = try await cluster.leader()
        _ = try await writers.during {
          try await eventually("writes flow") { writers.acknowledged.count >= 30 ? true : nil }
        }
        for index in 0..<3 where index != leader { try await cluster.kill(index) }
        let alone = try cluster.etcdctl(leader).with(["--command-timeout", "1s"])
        #expect(try await alone.run(["put", "written/never", "v"]).status != 0)
        try await cluster.kill(leader)
        try await cluster.start(leader)
        try await Self.awaitPort(of: cluster.members[leader])
        let reader = try cluster.etcdctl(leader).with(["--dial-timeout", "10s"])
        let found = try await reader.run(
          ["get", "written/", "--prefix", "--keys-only", "--consistency", "s"])
        let keys = Set(found.output.split(separator: "\n").map(String.init)).subtracting([""])
        #expect(keys == Set(writers.acknowledged), "\(found)")
      }
    }
  }
}

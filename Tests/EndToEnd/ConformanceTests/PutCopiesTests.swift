import Base
import Linux
import Testing

extension Conformance {
  /// Measures how many bytes the leader copies for one large value, as a multiple of the value's
  /// size.
  @Suite struct `A large put` {
    private static let source = "\(Repository.fixtures)/copies/copies.c"

    @Test func `is copied once from the socket and three times afterward`() async throws {
      let cluster = try StoreCluster(members: 3)
      let library = "\(cluster.directory.path)/copies.so"
      // clang is available wherever the tests are compiled.
      let compiler = try Program.locate("clang", package: "the Swift toolchain").get()
      let compiled = try await compiler.run(
        ["-O1", "-fno-builtin", "-shared", "-fPIC", "-o", library, Self.source])
      try #require(compiled.status == 0, "\(compiled)")
      do {
        for index in 0..<3 {
          let counting = try Program.locate("env", package: "coreutils").get().with([
            "LD_PRELOAD=\(library)", "COPIES=\(cluster.directory.path)/copies\(index)",
          ])
          try await cluster.start(index, under: counting)
        }
        for index in 0..<3 { try await cluster.awaitHealth(of: index) }
        let leader = try await cluster.leader()
        let value = String(repeating: "Z", count: 1_000_000)
        let put = try await cluster.etcdctl(leader).run(["put", "long"], input: value)
        #expect(put.output == "OK\n", "\(put)")
        let copies = try Files.read("\(cluster.directory.path)/copies\(leader)").text
        let copied = copies.split(separator: "\n").compactMap { Int($0) }.reduce(0, +)
        // Allow a few kilobytes of difference for frame boundaries and short remainders.
        let times = Double(copied) / Double(value.utf8.count)
        #expect(times > 3 && times < 4.05, "\(times)")
      } catch {
        await cluster.stop()
        throw error
      }
      await cluster.stop()
    }
  }
}

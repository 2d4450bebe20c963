import Testing

extension Conformance {
  /// `Fixtures/store/operations.py` follows the manual with real members, etcdctl and etcd.
  @Suite struct `An operator` {
    @Test func `replaces, moves and rescues members, and restores backups both ways`() async throws
    {
      let environment = ["KEELSON=\(try Program.keelson.get().path)"]
      let outcome = try await Program.python.get().with([], environment: environment).run(
        ["-B", "\(KubectlScript.fixtures())/store/operations.py"], within: .seconds(600))
      #expect(outcome.status == 0, "\((outcome.output + outcome.errors).suffix(8000))")
    }
  }
}

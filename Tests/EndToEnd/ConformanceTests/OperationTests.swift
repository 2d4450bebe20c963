import Testing

extension Conformance {
  /// The scripts of `Fixtures/store` work with real members, etcdctl and etcd.
  @Suite struct `An operator` {
    private func check(_ script: String, by python: Program) async throws {
      let environment = ["KEELSON=\(try Program.keelson.get().path)"]
      let outcome = try await python.with([], environment: environment).run(
        ["-B", "\(KubectlScript.fixtures())/store/\(script)"], within: .seconds(600))
      #expect(outcome.status == 0, "\((outcome.output + outcome.errors).suffix(8000))")
    }

    @Test func `relies on access restrictions, connection limits and a safe rescue`() async throws {
      try await check("safeguards.py", by: Program.python.get())
    }

    /// Both mostly wait, so they run side by side.
    @Test func `replaces and restores members, and gets etcd's answers to seeded calls`()
      async throws
    {
      async let operations: Void = check("operations.py", by: Program.python.get())
      let environment = try await PythonEnvironment.with(["grpcio==1.86.1", "protobuf==7.37.1"])
      try await check("differential.py", by: environment.python)
      try await operations
    }
  }
}

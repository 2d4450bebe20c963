import Testing

extension Conformance {
  @Suite struct `A store with damaged files` {
    @Test func `returns no wrong data, loses no write and repairs itself`() async throws {
      let environment = ["KEELSON=\(try Program.keelson.get().path)"]
      let outcome = try await Program.python.get().with([], environment: environment).run(
        ["-B", "\(KubectlScript.fixtures())/store/integrity.py"], within: .seconds(600))
      #expect(outcome.status == 0, "\((outcome.output + outcome.errors).suffix(8000))")
    }
  }
}

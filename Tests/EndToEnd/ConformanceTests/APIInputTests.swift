import Testing

extension Conformance {
  @Suite struct `API server input` {
    @Test func `never crashes or stalls a process, and what is stored stays readable`() async throws
    {
      let environment = [
        "KEELSON=\(try Program.keelson.get().path)",
        "KUBECTL=\(try await KubectlVersion.newest().program.path)",
      ]
      let python = try await PythonEnvironment.with(["PyYAML==6.0.2"]).python
      let outcome = try await python.with([], environment: environment).run(
        ["-B", "\(try KubectlScript.fixtures())/api-input/input_lab.py"], within: .seconds(1800))
      #expect(outcome.status == 0, "\(outcome.errors.suffix(8000))")
    }
  }
}

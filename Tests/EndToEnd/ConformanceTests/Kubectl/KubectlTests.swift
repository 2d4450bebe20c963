import Base
import Linux
import Testing

extension Conformance {
  /// Runs every script in `Fixtures/kubectl/` with several upstream kubectl versions against a
  /// `keelson up` cluster. The expectations are the recorded behaviour of kube-apiserver and
  /// kubectl.
  @Suite struct `Stock kubectl` {
    @Test(.timeLimit(.minutes(20)))
    func `every kubectl script behaves as it does against Kubernetes`()
      async throws
    {
      let versions = try await KubectlVersion.versionsToTest()
      print("kubectl versions: \(versions.map(\.description).joined(separator: " "))")
      let all = try KubectlScript.all()
      let scripts = all.filter { !$0.isLast }
      let last = all.filter(\.isLast)
      #expect(!versions.isEmpty && !scripts.isEmpty && !last.isEmpty)
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1", "--nodes", "3"])
        // Run two versions at a time, because each spends much of its time waiting.
        async let even = Self.failures(
          of: scripts, versions.indices.filter { $0 % 2 == 0 }.map { versions[$0] },
          node: "n2", in: cluster)
        async let odd = Self.failures(
          of: scripts, versions.indices.filter { $0 % 2 == 1 }.map { versions[$0] },
          node: "n3", in: cluster)
        var failures = try await even + odd
        // Run these scripts alone, because their compaction would expire the lists of another
        // version.
        failures += try await Self.failures(of: last, versions, node: "n2", in: cluster)
        for failure in failures { Issue.record(Comment(rawValue: failure)) }
      }
    }

    private static func failures(
      of scripts: [KubectlScript], _ versions: [KubectlVersion], node: String, in cluster: UpCluster
    ) async throws -> [String] {
      var failures: [String] = []
      for version in versions {
        let shell = try await KubectlShell(version, node: node, of: cluster.path)
        for script in scripts { failures += try await shell.failures(of: script) }
      }
      return failures
    }
  }
}

extension KubectlScript {
  /// Whether the script must run last, because it changes state that other scripts depend on.
  var isLast: Bool { name.hasPrefix("12-") }

  /// Returns all scripts, sorted by name.
  static func all() throws -> [KubectlScript] {
    let directory = "\(Repository.fixtures)/kubectl"
    return try Files.list(directory).filter { $0.hasSuffix(".txt") }.sorted().map { name in
      KubectlScript(name: name, text: try Files.read("\(directory)/\(name)").text)
    }
  }
}

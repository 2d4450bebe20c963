import Base
import Linux
import Testing

extension Conformance {
  /// The definitions and the operator are those of PyPI's dask-kubernetes.
  @Suite struct `A public operator` {
    private static func environment() async throws -> PythonEnvironment {
      try await .with(["dask-kubernetes==2026.3.0", "kopf==1.45.2", "kr8s==0.20.15"])
    }

    private static func script(_ name: String) throws -> String {
      "\(try KubectlScript.fixtures())/extensions/\(name)"
    }

    @Test func `has its definitions and samples applied, checked, printed and deleted`()
      async throws
    {
      let python = try await Self.environment().python
      let kubectl = try await KubectlVersion.newest().program.path
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1", "--nodes", "0"])
        let folder = cluster.scratch.path + "/bundles"
        let run = ["-B", try Self.script("bundles.py"), cluster.path, folder, "--kubectl", kubectl]
        try Files.makeFolders(folder)
        let empty = try await python.run(run)
        #expect(empty.status == 1 && "\(empty)".contains("has a CustomResourceDefinition"))

        let copy = """
          import importlib.util, shutil, sys
          package = importlib.util.find_spec("dask_kubernetes").submodule_search_locations[0]
          for part in "deployment/helm/dask-kubernetes-operator/crds", "controller/tests/resources":
              shutil.copytree(f"{package}/operator/{part}", f"{sys.argv[1]}/dask/{part}")
          """
        #expect(try await python.run(["-c", copy, folder]).status == 0)
        let outcome = try await python.run(run, within: .seconds(120))
        print(outcome.output)
        #expect(outcome.status == 0, "\(outcome)")
        #expect(outcome.output.hasPrefix("ok dask: 4 definitions"), "\(outcome)")
        #expect(outcome.output.contains(" 4 objects"), "\(outcome)")
      }
    }

    @Test func `does its work in one peer at a time while API servers are killed`() async throws {
      let python = try await Self.environment().python
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess([
          "up", "--members", "1", "--nodes", "0", "--api-servers", "2",
        ])
        let outcome = try await python.run(
          ["-B", try Self.script("dask_operator.py"), cluster.path, cluster.scratch.path],
          within: .seconds(240))
        print(outcome.output)
        #expect(outcome.status == 0, "\(outcome)")
        #expect(outcome.output.split(separator: "\n").count { $0.hasPrefix("ok ") } == 4)
      }
    }
  }
}

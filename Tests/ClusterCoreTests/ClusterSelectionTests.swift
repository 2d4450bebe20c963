import ClusterCore
import Testing

@Suite struct `Selecting a cluster without flags` {
  /// Every combination that can occur.
  private static let environments: [ClusterSelection.Environment] = (0..<64).map { bits in
    var environment = ClusterSelection.Environment()
    environment.hasKubeconfig = bits & 1 != 0
    environment.hasKubeconfigVariable = environment.hasKubeconfig && bits & 2 != 0
    environment.hasLocalCluster = bits & 4 != 0
    environment.isKubeconfigLocal =
      environment.hasKubeconfig && environment.hasLocalCluster && bits & 8 != 0
    environment.hasOtherEndpoints = bits & 16 != 0
    environment.hasDirectoryVariable = bits & 32 != 0
    return environment
  }

  @Test func `a write is allowed exactly if at most one cluster is named`() {
    for environment in Self.environments {
      var clusters: Set<String> = []
      if environment.hasLocalCluster { clusters.insert("local") }
      if environment.hasOtherEndpoints { clusters.insert("store") }
      let isDefaultFileIgnored = environment.hasDirectoryVariable && !environment.hasLocalCluster
      if environment.hasKubeconfigVariable || environment.hasKubeconfig && !isDefaultFileIgnored {
        clusters.insert(environment.isKubeconfigLocal ? "local" : "remote")
      }
      #expect((ClusterSelection(environment).conflict == nil) == (clusters.count <= 1))
    }
  }

  @Test func `KUBECONFIG is used whenever it is set`() {
    for environment in Self.environments where environment.hasKubeconfigVariable {
      #expect(ClusterSelection(environment).source == .kubeconfig)
    }
  }

  @Test func `a kubeconfig for the local cluster decides the user and the namespace`() {
    for environment in Self.environments where environment.isKubeconfigLocal {
      #expect(ClusterSelection(environment).source != .directory)
    }
  }

  @Test func `KEELSON_DIR never leads to another cluster in the default kubeconfig`() {
    for environment in Self.environments
    where environment.hasDirectoryVariable && !environment.hasKubeconfigVariable {
      #expect(ClusterSelection(environment).source != .kubeconfig || environment.isKubeconfigLocal)
    }
  }
}

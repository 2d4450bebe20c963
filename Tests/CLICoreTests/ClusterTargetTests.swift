import CLICore
import Testing

@Suite struct `Choosing between the API server and direct store access` {
  private static let selections: [ClusterTarget.SelectionInputs] = (0..<32).map { bits in
    var selection = ClusterTarget.SelectionInputs()
    selection.hasKubeconfigFlag = bits & 1 != 0
    selection.hasStoreSettings = bits & 2 != 0
    selection.hasKubeconfigVariable = bits & 4 != 0
    selection.hasDirectoryVariable = bits & 8 != 0
    selection.hasDefaultKubeconfig = bits & 16 != 0
    return selection
  }

  @Test func `the --kubeconfig flag always selects the API server`() {
    for selection in Self.selections where selection.hasKubeconfigFlag {
      #expect(ClusterTarget(selection) { true } == .api)
    }
  }

  @Test func `without a kubeconfig flag, a command that can reach a store uses it`() {
    for selection in Self.selections where !selection.hasKubeconfigFlag {
      #expect(ClusterTarget(selection) { true } == .store)
      if selection.hasStoreSettings { #expect(ClusterTarget(selection) { false } == .store) }
    }
  }

  @Test func `a host without a store uses KUBECONFIG, or else the default kubeconfig`() {
    var (variable, file) = (ClusterTarget.SelectionInputs(), ClusterTarget.SelectionInputs())
    (variable.hasKubeconfigVariable, file.hasDefaultKubeconfig) = (true, true)
    #expect(ClusterTarget(variable) { false } == .api)
    #expect(ClusterTarget(file) { false } == .api)
  }

  @Test
  func `the default kubeconfig is not used if KEELSON_DIR is set, even without a store there`() {
    var selection = ClusterTarget.SelectionInputs()
    (selection.hasDirectoryVariable, selection.hasDefaultKubeconfig) = (true, true)
    #expect(ClusterTarget(selection) { false } == .store)
  }
}

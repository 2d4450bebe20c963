import CLICore
import Testing

@Suite struct `Choosing between the API server and direct store access` {
  private static let selections: [ClusterAccessMode.SelectionInputs] = (0..<32).map { bits in
    var selection = ClusterAccessMode.SelectionInputs()
    selection.hasKubeconfigFlag = bits & 1 != 0
    selection.hasStoreSettings = bits & 2 != 0
    selection.hasKubeconfigVariable = bits & 4 != 0
    selection.hasDirectoryVariable = bits & 8 != 0
    selection.hasDefaultKubeconfig = bits & 16 != 0
    return selection
  }

  @Test func `the --kubeconfig flag always selects the API server`() {
    for selection in Self.selections where selection.hasKubeconfigFlag {
      #expect(ClusterAccessMode(selection) { true } == .api)
    }
  }

  @Test func `without a kubeconfig flag, a command that can reach a store uses it`() {
    for selection in Self.selections where !selection.hasKubeconfigFlag {
      #expect(ClusterAccessMode(selection) { true } == .store)
      if selection.hasStoreSettings { #expect(ClusterAccessMode(selection) { false } == .store) }
    }
  }

  @Test func `a host without a store uses KUBECONFIG, or else the default kubeconfig`() {
    var (variable, file) = (
      ClusterAccessMode.SelectionInputs(), ClusterAccessMode.SelectionInputs()
    )
    (variable.hasKubeconfigVariable, file.hasDefaultKubeconfig) = (true, true)
    #expect(ClusterAccessMode(variable) { false } == .api)
    #expect(ClusterAccessMode(file) { false } == .api)
  }

  @Test
  func `the default kubeconfig is not used if KEELSON_DIR is set, even without a store there`() {
    var selection = ClusterAccessMode.SelectionInputs()
    (selection.hasDirectoryVariable, selection.hasDefaultKubeconfig) = (true, true)
    #expect(ClusterAccessMode(selection) { false } == .store)
  }
}

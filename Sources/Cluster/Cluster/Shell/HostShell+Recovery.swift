import ClusterCore

extension HostShell {
  func perform(_ effect: RecoveryEffect, _ state: inout HostState) async throws {}
}

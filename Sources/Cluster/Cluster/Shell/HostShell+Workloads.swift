import ClusterCore

extension HostShell {
  func perform(_ effect: WorkloadEffect, _ state: inout HostState) async throws {}
}

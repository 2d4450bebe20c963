/// The effects of the commands that manage add-ons, pods and other machines.
public enum WorkloadEffect: Sendable {}

extension HostState {
  public struct Workloads: Sendable {}
}

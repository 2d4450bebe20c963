/// The effects of the commands that restore or move data.
public enum RecoveryEffect: Sendable {}

extension HostState {
  public struct Recovery: Sendable {}
}

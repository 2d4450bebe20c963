/// The Linux security modules that a host's kernel enforces.
public struct SecurityModules: Equatable, Sendable {
  private let hasAppArmor: Bool
  private let hasSELinux: Bool

  public init(hasAppArmor: Bool = false, hasSELinux: Bool = false) {
    self.hasAppArmor = hasAppArmor
    self.hasSELinux = hasSELinux
  }

  /// Answers the AppArmor profile to run under, and refuses labels that this host cannot enforce.
  /// SELinux options mean nothing on a host without SELinux, as under the kubelet.
  func label(for security: ContainerSecurity) throws(HostFailure) -> String? {
    if security.hasSELinuxOptions, hasSELinux {
      throw HostFailure("cannot honour securityContext.seLinuxOptions: this node labels no files")
    }
    switch (security.appArmor, hasAppArmor) {
    case (.unconfined, _): return nil
    case (.localhost(let name), true): return name
    case (.runtimeDefault, true):
      throw HostFailure(
        "cannot honour securityContext.appArmorProfile: this node has no default profile; "
          + "load one and name it with the type Localhost")
    case (_, false):
      throw HostFailure(
        "Cannot enforce AppArmor: AppArmor is not enabled on the host "
          + "(securityContext.appArmorProfile)")
    }
  }
}

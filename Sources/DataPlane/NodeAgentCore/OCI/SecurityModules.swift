/// The Linux security modules that a host's kernel enforces.
public struct SecurityModules: Equatable, Sendable {
  public let hasAppArmor: Bool
  private let enforcesSELinux: Bool
  /// The reason why the default AppArmor profile is not loaded on a host that has AppArmor.
  public var defaultProfileFailure: String?

  public init(hasAppArmor: Bool = false, enforcesSELinux: Bool = false) {
    self.hasAppArmor = hasAppArmor
    self.enforcesSELinux = enforcesSELinux
  }

  var hasDefaultProfile: Bool { hasAppArmor && defaultProfileFailure == nil }

  /// Returns the AppArmor profile to run under, and rejects labels that this host cannot enforce.
  /// SELinux options have no effect unless SELinux is in enforcing mode.
  func resolveAppArmorProfile(for security: ContainerSecurityContext) throws(HostOperationError)
    -> String?
  {
    if security.hasSELinuxOptions, enforcesSELinux {
      throw HostOperationError(
        "securityContext.seLinuxOptions is not supported on a node where SELinux is enforcing, "
          + "because Keelson does not set SELinux labels; remove the field or use the type spc_t")
    }
    switch (security.appArmor, hasAppArmor) {
    case (.unconfined, _): return nil
    case (.localhost(let name), true): return name
    case (.runtimeDefault, true):
      guard let defaultProfileFailure else { return AppArmorProfile.name }
      throw HostOperationError(
        "Cannot enforce AppArmor: the default profile is not loaded: \(defaultProfileFailure)")
    case (_, false):
      throw HostOperationError(
        "Cannot enforce AppArmor: AppArmor is not enabled on the host "
          + "(securityContext.appArmorProfile)")
    }
  }
}

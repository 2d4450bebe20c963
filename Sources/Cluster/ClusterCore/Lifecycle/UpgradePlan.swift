import Base

/// The steps that replace a host's processes while the cluster serves requests. They are derived
/// from the running processes, so the next upgrade completes an interrupted one.
public struct UpgradePlan: Hashable, Sendable {
  /// The host's processes, in the order of the process table.
  public var components: [Component] = []
  public var isSupervised = true
  public var isSupervisorOutdated = false
  public var skipsBackup = false
  public var bug: LifecycleBug?

  public struct Component: Hashable, Sendable {
    public let name: String
    public let isMember: Bool
    public let isOutdated: Bool

    public init(name: String, isMember: Bool, isOutdated: Bool) {
      (self.name, self.isMember, self.isOutdated) = (name, isMember, isOutdated)
    }
  }

  public enum Step: Hashable, Sendable {
    /// Fails unless every member serves requests, because the store could otherwise lose quorum.
    case checkMembers
    /// Fails if this binary cannot read the store's data or the API server's configuration files,
    /// or cannot work with the running processes or the other hosts.
    case checkVersions
    case backUp
    case savePreviousVersion
    case renewCertificates
    /// Writes the process table of the version that is to run.
    case writeTable
    case replaceSupervisor
    /// Replaces the process if it differs from the process table.
    case replace(String)
    /// Gives the components the store permissions that this version needs.
    case updateRoles
    case labelNode
  }

  public init() {}

  /// Returns the steps of `keelson upgrade plan`, which change nothing.
  public func checkSteps() throws(LifecycleError) -> [Step] {
    guard isSupervised else { throw .notRunning }
    return [.checkVersions] + (outdatedMembers.isEmpty ? [] : [.checkMembers])
  }

  /// Returns the steps of `keelson upgrade apply`.
  public func steps() throws(LifecycleError) -> [Step] {
    let checks = try checkSteps()
    guard isSupervisorOutdated || components.contains(where: \.isOutdated) else { return checks }
    return checks + (skipsBackup ? [] : [.backUp]) + [.savePreviousVersion, .renewCertificates]
      + replacementSteps
  }

  /// The steps that replace the processes, members first.
  public var replacementSteps: [Step] {
    var steps: [Step] = [.writeTable] + (isSupervisorOutdated ? [.replaceSupervisor] : [])
    steps += outdatedMembers.flatMap(stepsForReplacement)
    return steps + [.updateRoles]
      + components.filter { !$0.isMember }.flatMap(stepsForReplacement) + [.labelNode]
  }

  /// Returns the steps of `keelson upgrade rollback`, which replaces the members last.
  public func rollbackSteps() throws(LifecycleError) -> [Step] {
    guard isSupervised else { throw .notRunning }
    return [.writeTable] + components.filter(\.isOutdated).reversed().flatMap(stepsForReplacement)
  }

  private var outdatedMembers: [Component] { components.filter { $0.isMember && $0.isOutdated } }

  private func stepsForReplacement(of component: Component) -> [Step] {
    (component.isMember && !bug.is(.upgradeSkipsMemberCheck) ? [.checkMembers] : [])
      + [.replace(component.name)]
  }
}

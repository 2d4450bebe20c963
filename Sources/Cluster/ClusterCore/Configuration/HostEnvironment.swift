public import AddOnBundles
public import Base
import NodeAgentCore

/// The properties of the running program and its user.
public struct HostSystem: Hashable, Sendable {
  public var executable: String
  public var isRoot: Bool
  public var process: HostProcess
  public var version = ProductVersion.text
  /// The program that starts a process in a node's network namespace, if it is installed.
  public var nsenter: String?
  /// The process's HTTP proxy variables as sorted assignments.
  public var proxyVariables: [String] = []

  public init(executable: String, isRoot: Bool, process: HostProcess) {
    self.executable = executable
    self.isRoot = isRoot
    self.process = process
  }
}

/// The inputs of a host's processes and certificates, besides its plan.
public struct HostEnvironment: Sendable {
  public let directory: ClusterDirectory
  public let system: HostSystem
  private(set) var hasStoreKey = false
  private(set) var hasSchedulerFile = false
  /// Whether no control plane host has issued the DNS server's certificate yet.
  private(set) var lacksDNSCertificate = false
  /// The contents of `sidecars.json`, if it is valid.
  private var sidecars: ClusterPlan?
  private var installations: [(addOn: AddOn, installation: AddOnInstallation)] = []

  public typealias EnabledAddOn = (
    files: AddOnHostFiles, installation: AddOnInstallation, bundle: AddOnBundle
  )

  public init(directory: ClusterDirectory, system: HostSystem) {
    self.directory = directory
    self.system = system
  }

  /// A damaged file of an add-on or of the sidecars is skipped, so that it does not block the
  /// cluster. `keelson addon list` and `keelson status` report it.
  public init(
    of plan: ClusterPlan?, in directory: ClusterDirectory, system: HostSystem, read: FileReader
  ) throws {
    self.init(directory: directory, system: system)
    hasStoreKey = try read(directory.privateKeyFile("store-encryption")) != nil
    hasSchedulerFile = try read(directory.schedulerFile) != nil
    guard let plan else { return }
    if !plan.hasCAKeys, let node = plan.nodes.first {
      let leaf = LeafCertificateSpec.dnsSpec(ofNode: node, in: plan)
      lacksDNSCertificate = try read(directory.certificateFile(leaf.name)) == nil
    }
    if plan.allowsSidecars {
      sidecars = try? read(directory.sidecarsFile).map { try ClusterPlan(decoding: $0) }
    }
    for addOn in plan.roles.contains(.controlPlane) ? AddOn.all : [] {
      let file = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory).installationFile
      let installation = try? read(file).map {
        try AddOnInstallation(of: addOn, decoding: $0, file: file)
      }
      if let installation { installations.append((addOn, installation)) }
    }
  }

  public func enabledAddOns(of plan: ClusterPlan) -> [EnabledAddOn] {
    guard plan.roles.contains(.controlPlane) else { return [] }
    return installations.map { addOn, installation in
      let files = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory)
      return (files, installation, addOn.bundle(files.makeContext(installation)))
    }
  }

  public func isInstalled(_ addOn: AddOn) -> Bool {
    installations.contains { $0.addOn.name == addOn.name }
  }

  /// Returns the plan with the processes that the user has started as sidecars.
  public func includingSidecars(in plan: ClusterPlan) -> ClusterPlan {
    guard plan.allowsSidecars, let sidecars else { return plan }
    return plan.membership == nil ? sidecars : plan.withSidecarNode(addresses: sidecars)
  }

  /// Returns the same program and directory for the certificates of another host.
  var ofOtherHost: HostEnvironment { HostEnvironment(directory: directory, system: system) }
}

extension ClusterPlan {
  /// Whether the user may start a node's components beside the processes of this plan.
  public var allowsSidecars: Bool { isStoreOnly || membership != nil && nodes.isEmpty }

  /// Returns the plan of a host without the node role, with a node that sidecars run.
  public func withSidecarNode(addresses other: ClusterPlan) -> ClusterPlan {
    var plan = self
    plan.nodes = [hostName]
    plan.membership?.ipv6 = other.membership?.ipv6
    return plan
  }

  public func runsContainersAsRoot(on system: HostSystem) -> Bool {
    !nodes.isEmpty && nodeSettings.runtime == .containers && system.isRoot
  }
}

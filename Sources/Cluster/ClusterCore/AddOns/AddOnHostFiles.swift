public import AddOnBundles
import Base
import ImageStoreCore

/// The files of an add-on on the host that enabled it.
///
///     addons/NAME/addon.json   the settings, the port and the password
///     addons/NAME/kubeconfig   for the add-on's process
///     addons/NAME/ca.crt       for the clients of the add-on's server
///     addons/NAME/data/        the data of the process, which only a purge removes
///     pki/addons/NAME/         the certificates, and the CAs that the add-on trusts
public struct AddOnHostFiles: Sendable {
  public let addOn: AddOn
  public let plan: ClusterPlan
  public let directory: ClusterDirectory

  public init(addOn: AddOn, plan: ClusterPlan, directory: ClusterDirectory) {
    self.addOn = addOn
    self.plan = plan
    self.directory = directory
  }

  public var path: String { "\(directory.addOns)/\(addOn.name)" }
  public var dataDirectory: String { path + "/data" }
  public var kubeconfig: String { path + "/kubeconfig" }
  public var certificateDirectory: String { "\(directory.pki)/addons/\(addOn.name)" }
  public var processName: String { "addon-" + addOn.name }
  /// The process names of all add-ons. Disabled ones are included, because an interrupted `disable`
  /// may leave a process running.
  static var processNames: [String] { AddOn.all.map { "addon-" + $0.name } }
  /// The path of a file that exists while this host runs the add-on as a standby for another host.
  public var standbyMarker: String { path + "/standby" }
  public var installationFile: String { path + "/addon.json" }
  /// No registry can have this host name (RFC 2606), so a pull never replaces an add-on's image.
  public static let imagePrefix = "keelson.invalid/addons/"
  public var imageRepository: String { Self.imagePrefix + addOn.name }

  /// Returns the inputs of the add-on's bundle, except the image, which only the API objects need.
  public func makeContext(_ installation: AddOnInstallation) -> AddOnContext {
    var context = AddOnContext()
    context.clusterDirectory = directory.path
    context.directory = path
    context.dataDirectory = dataDirectory
    context.kubeconfig = kubeconfig
    context.certificateDirectory = certificateDirectory
    context.hostAddress = plan.routableAddress(in: directory)?.description
    context.registryAddress = ClusterRegistry.address(in: plan.network.serviceRange)
    context.nodes = plan.nodes
    context.components = plan.monitoredComponents(in: directory)
    context.port = installation.port
    context.password = installation.password
    context.settings = addOn.effectiveSettings(with: installation.choices)
    return context
  }
}

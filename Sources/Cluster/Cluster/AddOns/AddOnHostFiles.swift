public import AddOnBundles
import Base
import ClusterCore
public import CommandKit
import Cryptography
import Linux

/// The files of an add-on on the host that enabled it.
///
///     addons/NAME/addon.json   the settings, the port and the password
///     addons/NAME/kubeconfig   for the add-on's process
///     addons/NAME/ca.crt       for the clients of the add-on's server
///     addons/NAME/data/        the data of the process, which only a purge removes
///     pki/addons/NAME/         the certificates, and the CAs that the add-on trusts
public struct AddOnHostFiles {
  let addOn: AddOn
  let plan: ClusterPlan
  let directory: ClusterDirectory

  public init(addOn: AddOn, plan: ClusterPlan, directory: ClusterDirectory) {
    self.addOn = addOn
    self.plan = plan
    self.directory = directory
  }

  var path: String { "\(directory.addOns)/\(addOn.name)" }
  var dataDirectory: String { path + "/data" }
  var kubeconfig: String { path + "/kubeconfig" }
  var certificateDirectory: String { "\(directory.pki)/addons/\(addOn.name)" }
  var processName: String { "addon-" + addOn.name }
  /// The path of a file that exists while this host runs the add-on as a standby for another host.
  var standbyMarker: String { path + "/standby" }
  private var installationFile: String { path + "/addon.json" }

  /// Returns the add-ons that are enabled on this host, with their bundles. An add-on with a
  /// corrupt file is skipped, so that it does not block the cluster; `keelson addon list` reports
  /// it.
  static func enabledAddOns(
    _ plan: ClusterPlan, in directory: ClusterDirectory
  ) -> [(host: AddOnHostFiles, bundle: AddOnBundle)] {
    guard plan.roles.contains(.controlPlane) else { return [] }
    return AddOn.all.compactMap { addOn in
      let host = AddOnHostFiles(addOn: addOn, plan: plan, directory: directory)
      guard case .success(let installation?) = Result(catching: host.readInstallation) else {
        return nil
      }
      return (host, addOn.bundle(host.makeContext(installation)))
    }
  }

  func readInstallation() throws -> AddOnInstallation? {
    guard Files.exists(installationFile) else { return nil }
    return try AddOnInstallation(
      of: addOn, decoding: try Files.read(installationFile), file: installationFile)
  }

  /// Returns the settings of a new installation, with a free port and a random password.
  func newInstallation() throws -> AddOnInstallation {
    let port = try addOn.preferredPort.map { preferred in
      guard let free = (preferred ... .max).first(where: isFree) else {
        throw CommandError(
          "cannot find a free port for the add-on: ports \(preferred) and above are all in use")
      }
      return free
    }
    return AddOnInstallation(
      of: addOn, port: port ?? 0, password: Hex.encode(SecureRandom.bytes(24)))
  }

  private func isFree(_ port: UInt16) -> Bool {
    !plan.ports.contains(port) && Socket.isFree(port, at: .anyV4)
  }

  /// Returns the inputs of the add-on's bundle, except the image, which only the API objects need.
  func makeContext(_ installation: AddOnInstallation) -> AddOnContext {
    var context = AddOnContext()
    context.clusterDirectory = directory.path
    context.directory = path
    context.dataDirectory = dataDirectory
    context.kubeconfig = kubeconfig
    context.certificateDirectory = certificateDirectory
    context.hostAddress = plan.routableAddress(in: directory)?.description
    context.nodes = plan.nodes
    context.components = plan.monitoredComponents(in: directory)
    context.port = installation.port
    context.password = installation.password
    context.settings = addOn.effectiveSettings(with: installation.choices)
    return context
  }

  /// Writes the add-on's files. The host's periodic sync then issues and renews its certificates.
  func install(_ installation: AddOnInstallation, bundle: AddOnBundle) throws {
    if bundle.process != nil { try Files.makeDirectories(dataDirectory) }
    try Files.update(installationFile, to: installation.encoded)
    for (name, text) in bundle.files { try Files.update("\(path)/\(name)", to: Bytes(text)) }
  }

  /// Removes the add-on from this host's plan, so that it is no longer started or renewed.
  func deregister() throws {
    try directory.withFilesLocked { try Files.removeTree(installationFile) }
  }

  /// Removes the files of a deregistered add-on whose process has exited.
  func removeFiles(purges: Bool) throws {
    let addOnFiles = Files.exists(path) ? try Files.list(path).map { "\(path)/\($0)" } : []
    let log = directory.logFile(of: processName)
    let otherFiles = [
      certificateDirectory, log, log + ".1", directory.restartMarker(of: processName),
    ]
    for entry in addOnFiles + otherFiles where purges || entry != dataDirectory {
      try Files.removeTree(entry)
    }
    for parent in [
      dataDirectory, path, directory.addOns, Files.directory(of: certificateDirectory),
    ]
    where try Files.exists(parent) && Files.list(parent).isEmpty {
      try Files.removeDirectory(parent)
    }
  }
}

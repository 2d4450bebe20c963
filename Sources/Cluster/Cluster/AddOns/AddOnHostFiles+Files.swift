import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Cryptography
import ImageStore
import ImageStoreCore
import Linux
import NodeAgent
import NodeAgentCore

extension AddOnHostFiles {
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

  /// Writes the add-on's files. The host's periodic sync then issues and renews its certificates.
  func install(_ installation: AddOnInstallation, bundle: AddOnBundle) throws {
    if bundle.process != nil { try Files.makeDirectories(dataDirectory) }
    try Files.update(installationFile, to: installation.encoded)
    for (name, text) in bundle.files { try Files.update("\(path)/\(name)", to: Bytes(text)) }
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

  func removeImages() throws {
    let images = ImageDirectory(directory.images)
    for image in try images.readCatalog().images where image.repository == imageRepository {
      do { try images.removeTagOrImage(image.names[0]) { PodDirectory($0).title } } catch .inUse {
        throw CommandError(
          "cannot delete the image of the add-on \(addOn.name): a pod still uses it",
          advice: "find the pod with 'keelson get pods -A', delete it, then run the command again")
      }
    }
    // An interrupted `enable` may have left a partial image.
    if !addOn.packedPrograms.isEmpty { try images.removeTemporaryFiles() }
  }

  /// Updates the kubeconfig and the copies of the CA certificates. The copies let a pod mount them
  /// without access to the rest of `pki`.
  func updateKubeconfigAndCAs(of bundle: AddOnBundle) throws {
    func copyCABundle(_ domain: TrustDomain, to target: String) throws {
      try Files.update(
        target, to: try Files.read(plan.caBundlePath(domain, in: directory)), mode: 0o644)
    }
    try copyCABundle(.api, to: certificateDirectory + "/ca.crt")
    try copyCABundle(.api, to: path + "/ca.crt")
    guard let process = bundle.process, let server = plan.apiServers.first else { return }
    if process.needsStoreCertificate {
      try copyCABundle(.storeClients, to: certificateDirectory + "/store-ca.crt")
    }
    try Files.update(kubeconfig, to: makeKubeconfig(to: server).encoded)
  }
}

import AddOnBundles
import Base
import ClusterCore
import CommandKit
import ImageStore
import ImageStoreCore
import Linux
import NodeAgent
import NodeAgentCore

extension AddOnHostFiles {
  /// The repository of the add-on's image. No registry can have this host name (RFC 2606), so a
  /// pull never replaces the image.
  private var repository: String { Self.imagePrefix + addOn.name }
  static let imagePrefix = "keelson.invalid/addons/"
  private var images: ImageDirectory { ImageDirectory(directory.images) }

  /// Returns the programs to include in the add-on's image. Throws if this host cannot build and
  /// run the image.
  func programsToPack() throws -> [String] {
    guard !addOn.packedPrograms.isEmpty else { return [] }
    guard !plan.nodes.isEmpty, plan.nodeSettings.runtime == .containers, plan.network.isOn else {
      var problem = "Service networking is disabled on this host"
      if plan.nodes.isEmpty {
        problem = "this host has no node"
      } else if plan.nodeSettings.runtime != .containers {
        problem = "this host runs pods as processes, not in containers"
      }
      throw CommandError(
        "cannot enable the add-on \(addOn.name): \(problem)",
        advice: "run 'keelson up --runtime containers' as root")
    }
    let searchPath = (Machine.environmentValue("PATH") ?? "") + ":/usr/bin:/usr/sbin"
    let missing = addOn.packedPrograms.filter {
      Process.findExecutable($0.name, path: searchPath) == nil
    }
    guard missing.isEmpty else {
      throw CommandError(
        "required programs not found: \(missing.map(\.name).joined(separator: ", "))",
        advice: "run 'apt-get install -y \(missing.map(\.package).joined(separator: " "))'")
    }
    return addOn.packedPrograms.map(\.name)
  }

  /// Builds an image with the programs and Keelson itself. Nodes never garbage-collect a built
  /// image that has a tag.
  func buildImage(of programs: [String], into image: inout AddOnContext.Image) throws {
    let keelson = try Machine.executablePath()
    image.name = repository + ":host"
    image.keelson = keelson.split(byte: "/").suffix(1).joined()
    let built = try images.buildImage(ImageReference(image.name), fromHost: programs + [keelson])
    image.digest = built.digest.description
  }

  /// Returns false if a pod still uses one of the images.
  func removeImages() throws(ImageError) -> Bool {
    for image in try images.readCatalog().images where image.repository == repository {
      do { try images.removeTagOrImage(image.names[0]) { PodDirectory($0).title } } catch .inUse {
        return false
      }
    }
    // An interrupted `enable` may have left a partial image.
    if !addOn.packedPrograms.isEmpty { try images.removeTemporaryFiles() }
    return true
  }
}

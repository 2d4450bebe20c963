import Base
public import ImageStoreCore
import Linux

extension ImageDirectory {
  /// Builds an image from host programs, given by name or path, and their libraries. The image's
  /// command is the first program, or `sh` if that is busybox. The build is reproducible.
  @discardableResult
  public func buildImage(
    _ name: ImageReference, fromHost programs: [String]
  ) throws(ImageError) -> ImageCatalogEntry {
    precondition(!programs.isEmpty, "an image is built of at least one program")
    return try withWorkspace(to: "build the image") { workspace in
      var tree = HostImageFileTree()
      for program in programs { try tree.add(HostProgram(program)) }
      let partialBlob = try PartialBlob(workspace.uniquePath())
      try tree.writeTar(to: StreamingTarWriter(write: partialBlob.append))
      let layer = try workspace.storeBlob(partialBlob)
      let first = TarPath(programs[0]).name.text
      let configuration = ImageConfiguration(
        diffID: layer.digest, command: [first == HostImageFileTree.busybox ? "sh" : first],
        environment: ["PATH=" + HostProgram.defaultSearchPath])
      let manifest = try workspace.storeManifest(
        configuration: workspace.storeBlob(configuration.encoded), layers: [layer])
      return try ImageInstaller(workspace: workspace).installImage(manifest, as: name)
    }
  }
}

import Base
import Cluster
import ClusterCore
import CommandKit
import Delivery
import EventLoop
import ImageStore
import ImageStoreCore

extension Command {
  static let imagePush = Command(
    "push", summary: "Push an image from this host to the cluster's registry.", operands: .images
  ) {
    .forClusterCommand("keelson image push", operands: "NAME [NAME-IN-THE-REGISTRY]")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, directory, loop in
      let names = try values.operands.map(ImageReference.init)
      guard names.count <= 2, let source = names.first, let targetName = names.last else {
        throw InvalidFlagError(
          "specify the local image to push and, optionally, the name to give it in the registry")
      }
      let target = try ClusterRegistry.qualifiedName(for: targetName)
      let images = ImageDirectory(directory.images)
      guard let image = try images.readCatalog().image(named: source) else {
        throw ImageError.unknownImage(source.description)
      }
      try await RegistryClient(plan: plan, directory: directory, loop: loop)
        .push(image, of: images, as: target)
      printOutput(
        "Pushed \(target) (\(formatMebibytes(UInt64(image.sizeBytes))), \(image.manifest))")
      return 0
    }
  }
}

import Base
import Cluster
import ClusterCore
import CommandKit
import ImageStore
import ImageStoreCore
import Linux
import NodeAgent

extension Command {
  static let image = Command(
    CommandTable(
      program: "keelson image", summary: "Pull, push, build, load, save, list and remove images.",
      rows: [imagePull, imagePush, imageBuild, imageLoad, imageSave, imageList, imageRemove]),
    name: "image")

  private static let imagePull = Command("pull", summary: "Pull images from their registries.") {
    ImageSubcommand.makeFlags("pull", operands: "NAME...")
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 1) { values, images, cluster in
      let access = try ClusterPlan.read(cluster)?.registryAccess(in: cluster)
      let settings = try RegistrySettings.read(cluster.registriesFile, cluster: access)
      for name in try values.operands.map(ImageReference.init) {
        do {
          let image = try images.pull(
            name, settings: settings, secrets: PullSecrets([]), observer: ProgressBars().show)
          printImageAction("Pulled", image)
        } catch {
          throw ImageError.host(action: "pull \(name)", reason: "\(error)")
        }
      }
    }
  }

  private static let imageBuild = Command(
    "build", summary: "Build an image from local executables and their shared libraries.",
    operands: .files
  ) {
    var flags = ImageSubcommand.makeFlags("build", operands: "NAME --from-host PROGRAM...")
    flags.declare(
      "from-host", .boolean,
      help: "required flag: copy the PROGRAM arguments from this host into the image")
    return flags
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 2) { values, images, _ in
      guard values.boolean("from-host") else { throw ImageSubcommand.UsageError() }
      let name = try ImageReference(values.operands[0])
      printImageAction(
        "Built", try images.buildImage(name, fromHost: Array(values.operands.dropFirst())))
    }
  }

  private static let imageLoad = Command(
    "load", aliases: ["import"], summary: "Load images from an OCI or docker-save archive.",
    operands: .files
  ) {
    var flags = ImageSubcommand.makeFlags("load", operands: "[FILE...]")
    flags.declare(
      "input", letter: "i", .text, help: "archive file to read (default: standard input)")
    flags.declare(
      "name", .text, help: "name for the loaded image; the archive must contain only one image")
    return flags
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 0) { values, images, _ in
      let files = values.operands + (values.isGiven("input") ? [values.text("input")] : [])
      if files.isEmpty, StandardStream.input.isTerminal { throw ImageSubcommand.UsageError() }
      let name = values.isGiven("name") ? try ImageReference(values.text("name")) : nil
      for file in files.isEmpty ? ["-"] : files {
        guard file == "-" || Files.exists(file) else {
          throw ImageError.host(action: "read \(file)", reason: Errno.notFound.description)
        }
        let bars = ProgressBars()
        for image in try images.importArchive(
          file == "-" ? nil : file, as: name, observer: bars.show)
        {
          printImageAction("Loaded", image)
        }
      }
    }
  }

  private static let imageSave = Command(
    "save", aliases: ["export"], summary: "Save images to an archive.", operands: .images
  ) {
    var flags = ImageSubcommand.makeFlags("save", operands: "NAME...")
    flags.declare(
      "output", letter: "o", .text, help: "archive file to write (default: standard output)")
    return flags
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 1) { values, images, _ in
      let path = ["", "-"].contains(values.text("output")) ? nil : values.text("output")
      if path == nil, StandardStream.output.isTerminal {
        throw ImageError.host(action: "write an archive to a terminal", reason: "use -o FILE")
      }
      try images.exportArchive(
        values.operands.map(ImageReference.init), to: ArchiveOutput(path).write)
    }
  }

  private static let imageList = Command(
    "list", aliases: ["ls"], summary: "List the images on this host."
  ) {
    ImageSubcommand.makeFlags("list", operands: "")
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 0) { _, images, _ in
      let rows = try images.readCatalog().images.flatMap { image in
        (image.tags.isEmpty ? image.names : image.tags).map { name in
          [
            name, image.id.short, String(image.layers.count),
            formatMebibytes(UInt64(image.sizeBytes)),
          ]
        }
      }
      let heading = ["NAME", "ID", "LAYERS", "SIZE"]
      printOutput(TextTable.kubectl.text([heading] + rows.sorted { $0[0] < $1[0] }), terminator: "")
    }
  }

  private static let imageRemove = Command(
    "rm", aliases: ["remove"], summary: "Remove the specified images, unless a pod uses them.",
    operands: .images
  ) {
    ImageSubcommand.makeFlags("rm", operands: "NAME|ID...")
  } run: { flags, arguments in
    ImageSubcommand.run(flags, arguments, operandsMin: 1) { values, images, _ in
      for name in values.operands {
        try images.removeTagOrImage(name) { PodDirectory($0).title }
        printOutput("Removed \(name)")
      }
    }
  }

  private static func printImageAction(_ action: String, _ image: ImageCatalogEntry) {
    printOutput(
      "\(action) \(image.names[0]) (\(formatMebibytes(UInt64(image.sizeBytes))), \(image.digest))")
  }
}

/// The flags, directories and exit codes that all subcommands of `keelson image` share.
private enum ImageSubcommand {
  /// An error for an incomplete command line. It causes the usage to be printed.
  struct UsageError: Error {}

  static func makeFlags(_ name: String, operands: String) -> FlagSet {
    .forClusterCommand("keelson image " + name, operands: operands)
  }

  static func run(
    _ flags: FlagSet, _ arguments: [String], operandsMin: Int,
    _ body: (FlagValues, ImageDirectory, ClusterDirectory) throws -> Void
  ) -> Int32 {
    runCommand(flags, arguments) { values in
      do {
        guard values.operands.count >= operandsMin else { throw UsageError() }
        let cluster = try ClusterDirectory(clusterPath(values))
        try body(values, ImageDirectory(cluster.images), cluster)
        return 0
      } catch is UsageError {
        printError(flags.usage)
        return 2
      } catch {
        printError("Error: \(error)")
        return 1
      }
    }
  }
}

/// A file, or standard output. The file is opened on the first write, so that a mistyped image name
/// does not truncate it.
private final class ArchiveOutput {
  private let path: String?
  private var file: FileDescriptor?

  init(_ path: String?) {
    self.path = path
  }

  func write(_ bytes: Bytes) throws(ImageError) {
    do throws(Errno) {
      guard let path else { return try StandardStream.output.write(bytes) }
      if file == nil { file = try Files.open(path, [.write, .create, .truncate]) }
      try file?.write(bytes)
    } catch {
      throw .host(action: "write \(path ?? "the archive")", reason: error.description)
    }
  }
}

import Base
public import CommandKit
import Delivery
import DeliveryCore
import EventLoop

extension Command {
  public static let registry = Command(
    CommandTable(
      program: "keelson registry", summary: "Manage the cluster's built-in image registry.",
      rows: [registryCollect, registryServe]),
    name: "registry")

  private static let registryCollect = Command(
    "collect", aliases: ["gc"],
    summary: "Delete unused image layers from the registry while it runs."
  ) {
    .ofCluster("keelson registry collect")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      say(try await RegistryClient(plan: plan, folder: folder, loop: loop).collectGarbage())
      return 0
    }
  }

  private static let registryServe = Command(
    "serve", summary: "Run the registry server (started by the registry add-on)."
  ) {
    var flags = FlagSet(command: "keelson registry serve")
    flags.declare(
      "collect-every", .duration, default: "0s",
      help: "interval between garbage collections; 0s collects only on demand")
    flags.declare(
      "keep-untagged", .duration, default: "0s",
      help: "how long to keep untagged images; 0s keeps them indefinitely")
    flags.declare(
      "push-window", .duration, default: "6h",
      help: "maximum duration of an image push; garbage collection keeps blobs that were used "
        + "within this time")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      func time(_ flag: String) -> Duration? {
        values.duration(flag) > .zero ? values.duration(flag) : nil
      }
      let retention = Retention(
        pushWindow: values.duration("push-window"), untagged: time("keep-untagged"))
      do {
        try RegistryPod(retention: retention, loop: try EventLoop(), logger: Logger("registry"))
          .run(collectingEvery: time("collect-every"))
        return 0
      } catch {
        complain(
          "Error: \(error)\n  -> this command runs only in the registry pod; "
            + "use 'keelson addon enable registry'")
        return 1
      }
    }
  }
}

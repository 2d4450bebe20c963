import Base
public import CommandKit
import Delivery
import DeliveryCore
import EventLoop

extension Command {
  public static let registry = Command(
    CommandTable(
      program: "keelson registry", summary: "Look after the cluster's own registry of images.",
      rows: [registryCollect, registryServe]),
    name: "registry")

  private static let registryCollect = Command(
    "collect", aliases: ["gc"], summary: "Remove the blobs that no image needs, while pushes go on."
  ) {
    .ofCluster("keelson registry collect")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      say(try await RegistryClient(plan: plan, folder: folder, loop: loop).collectGarbage())
      return 0
    }
  }

  private static let registryServe = Command(
    "serve", summary: "Run the registry (started in the pod of the add-on)."
  ) {
    var flags = FlagSet(command: "keelson registry serve")
    flags.declare("collect-every", .duration, default: "0s", help: "0s collects on demand only")
    flags.declare("keep-untagged", .duration, default: "0s", help: "0s keeps such images for ever")
    flags.declare("push-window", .duration, default: "6h", help: "the time that a push may take")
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
        complain("Error: \(error)\n  -> this runs in the pod of keelson addon enable registry")
        return 1
      }
    }
  }
}

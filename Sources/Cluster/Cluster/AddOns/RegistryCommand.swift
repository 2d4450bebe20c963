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
    .forClusterCommand("keelson registry collect")
  } runOnCluster: { _, plan, directory, loop in
    printOutput(
      try await RegistryClient(plan: plan, directory: directory, loop: loop).collectGarbage())
    return 0
  }

  private static let registryServe = Command(
    "serve", summary: "Run the registry server (started by the registry add-on)."
  ) {
    var flags = FlagSet(command: "keelson registry serve")
    flags.declare(
      "collect-every", .duration, default: "0s",
      help: "how often to delete unused image layers; with 0s, they are deleted only when you "
        + "run 'keelson registry collect'")
    flags.declare(
      "keep-untagged", .duration, default: "0s",
      help: "how long to keep untagged images; 0s keeps them indefinitely")
    flags.declare(
      "push-window", .duration, default: "6h",
      help: "how long to protect newly pushed or recently used image layers from garbage "
        + "collection; must be longer than the slowest image push")
    return flags
  } runWithValues: { values in
    func positiveDuration(_ flag: String) -> Duration? {
      values.duration(flag) > .zero ? values.duration(flag) : nil
    }
    let retention = RetentionPolicy(
      pushWindow: values.duration("push-window"), untagged: positiveDuration("keep-untagged"))
    do {
      try RegistrySupervisor(
        retention: retention, loop: try EventLoop(), logger: Logger("registry")
      ).run(collectingEvery: positiveDuration("collect-every"))
      return 0
    } catch {
      printError(
        "Error: cannot run the registry server: \(error)\n  -> this command works only in the "
          + "registry pod; to start the registry, run 'keelson addon enable registry'")
      return 1
    }
  }
}

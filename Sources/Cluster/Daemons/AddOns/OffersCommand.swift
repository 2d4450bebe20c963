import Base
public import CommandKit
import EventLoop
import Mesos

extension Command {
  public static let offers = Command(
    "offers", summary: "Serve the Mesos scheduler API (started by addon enable offers)."
  ) {
    var flags = FlagSet(command: "keelson offers")
    flags.declareAddOnServerFlags()
    flags.declare(
      "image", .text, default: "busybox", help: "container image for tasks that do not specify one")
    return flags
  } runWithValues: { values in
    runAddOnProcess("offers", values) { client, loop, logger in
      let server = OffersServer(defaultImage: values.text("image"), client: client, logger: logger)
      return try values.makeAddOnServer(serving: server, client: client, loop: loop, logger: logger)
    }
  }
}

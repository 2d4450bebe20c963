import Base
public import CommandKit
import EventLoop
import KubeClient
import Mesos

extension Command {
  public static let marathon = Command("marathon-server", summary: "Serve the Marathon API.") {
    var flags = FlagSet(command: "keelson marathon-server")
    flags.declareAddOnServerFlags()
    flags.declare(
      "image", .text,
      help: "container image for apps that do not specify one; also used to download the "
        + "files in an app's fetch field")
    return flags
  } runWithValues: { values in
    runAddOnProcess("marathon", values) { client, loop, logger in
      let server = MarathonServer(
        defaultImage: values.text("image"), client: client, loop: loop, logger: logger)
      return try values.makeAddOnServer(serving: server, client: client, loop: loop, logger: logger)
    }
  }
}

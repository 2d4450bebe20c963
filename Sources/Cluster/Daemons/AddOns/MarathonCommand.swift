import Base
public import CommandKit
import EventLoop
import KubeClient
import Mesos

extension Command {
  public static let marathon = Command("marathon-server", summary: "Serve Marathon's API.") {
    var flags = FlagSet(
      command: "keelson marathon-server")
    flags.declareFrontDoor()
    flags.declare("image", .text, help: "the image that fetches, and runs apps that name none")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      runAddOnProcess("marathon", values) { client, loop, logger in
        let server = MarathonServer(
          defaultImage: values.text("image"), client: client, loop: loop, logger: logger)
        return try values.frontDoor(to: server, client: client, loop: loop, logger: logger)
      }
    }
  }
}

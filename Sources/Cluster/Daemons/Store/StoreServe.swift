import Base
public import CommandKit
import EventLoop
import StoreServer

extension Command {
  public static let storeServe = Command(
    "serve", summary: "Run one member of the store, with etcd's flags."
  ) {
    StoreConfiguration.flags
  } run: { flags, arguments in
    if arguments.contains("--help") || arguments.contains("-h") {
      say(flags.usage, terminator: "")
      return 0
    }
    let configuration: StoreConfiguration
    do {
      configuration = try EtcdOptions.configuration(arguments, environment: environmentVariables())
    } catch {
      complain("error verifying flags, \(error). See 'keelson store serve --help'.")
      return 2
    }
    guard let level = LogLevel(name: configuration.logLevel) else {
      complain(
        "error verifying flags, --log-level \"\(configuration.logLevel)\": debug, info, "
          + "warn or error. See 'keelson store serve --help'.")
      return 2
    }
    return StoreProcess.run(configuration, level: level, arguments: ProcessArguments.texts)
  }
}

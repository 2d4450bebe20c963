import Base
public import CommandKit
import StoreServer

extension Command {
  public static let storeServe = Command(
    "serve", summary: "Run one store member (accepts etcd's flags)."
  ) {
    StoreConfiguration.flags
  } run: { flags, arguments in
    if arguments.contains("--help") || arguments.contains("-h") {
      printOutput(flags.usage, terminator: "")
      return 0
    }
    // This is not a declared flag, because container images set ETCD_VERSION for other purposes.
    if arguments.contains("--version") || arguments.contains("-version") {
      printOutput(
        "etcd Version: \(StoreConfiguration.etcdVersion)\nKeelson Version: \(ProductVersion.text)")
      return 0
    }
    let configuration: StoreConfiguration
    do {
      configuration = try EtcdOptions.parseConfiguration(
        arguments, environment: environmentVariables())
    } catch {
      printError("error verifying flags, \(error). See 'keelson store serve --help'.")
      return 2
    }
    return StoreProcess.run(
      configuration, arguments: ProcessArguments.texts, livenessSignal: LivenessProbe.signal)
  }
}

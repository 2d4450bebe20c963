import Linux
import StoreServer

/// `keelson store serve` as a separate program, so that sanitized builds compile only the store.
@main
enum StoreMemberProgram {
  static func main() throws {
    Machine.enableHardwareChecksums()
    let arguments = Array(CommandLine.arguments.dropFirst())
    let configuration = try EtcdOptions.parseConfiguration(arguments, environment: [:])
    // Nothing sends liveness probes to this program, so any unused signal can be used.
    let signal = Signal(number: 23)
    Machine.exit(StoreProcess.run(configuration, arguments: arguments, livenessSignal: signal))
  }
}

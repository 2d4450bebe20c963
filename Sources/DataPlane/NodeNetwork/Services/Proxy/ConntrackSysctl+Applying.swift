import Base
import EventLoop
import Linux
import NodeNetworkCore

extension ConntrackSysctl {
  /// Sets the conntrack sysctls. Failures are only logged, because Services work without them.
  static func applyAll(logger: Logger) {
    for setting in defaultSysctls(processorCount: Machine.processorCount) {
      do throws(Errno) {
        guard let current = Int(try Files.read(setting.path).text.dropLast()),
          setting.shouldReplace(current)
        else { continue }
        try Files.open(setting.path, .write).write(Bytes("\(setting.value)"))
        logger.info("set a conntrack sysctl", ["name": setting.name, "value": setting.value])
      } catch {
        logger.log(
          setting.isGlobal ? .info : .warn, "failed to set a conntrack sysctl",
          ["name": setting.name, "value": setting.value, "error": error])
      }
    }
  }
}
